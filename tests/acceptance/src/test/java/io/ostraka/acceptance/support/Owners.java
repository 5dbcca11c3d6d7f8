package io.ostraka.acceptance.support;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.write.AtomicWrite;
import java.util.Optional;

/** Changes what a member owns without a migration. */
public final class Owners {
    private Owners() {}

    /** Sets a collection's ownership, and counts the documents outside it as orphans, as a migration does. */
    public static void set(AtomicWrite.Evaluation evaluation, Namespace namespace, Optional<Ownership> ownership) {
        CollectionEntry collection = evaluation.snapshot().find(namespace).orElseThrow();
        DocumentSum added = evaluation.snapshot().totals(collection).notOwned().negated();
        try (RecordCursor rows = evaluation.snapshot().stored(collection).scan()) {
            while (rows.next()) {
                RawDocument document = rows.document();
                if (ownership
                        .filter(owned -> !owned.owns(owned.key().keyOfStored(document)))
                        .isPresent()) {
                    added = added.plus(DocumentSum.of(document));
                }
            }
        }
        evaluation.setOwnership(namespace, ownership);
        evaluation.disown(namespace, added);
    }
}
