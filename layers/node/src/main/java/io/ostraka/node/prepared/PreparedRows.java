package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The collections in which a shard stores the state of two-phase commits. */
@NullMarked
public final class PreparedRows {
    /** A {@link PreparedRecord} for each undecided transaction. */
    public static final Namespace PREPARED = PreparedTransaction.COLLECTION;
    /** The locks and changes of large prepared transactions. */
    public static final Namespace PARTS = new Namespace("config", "preparedParts");
    /** A participant's recent outcomes: {@code {_id, committed, at, time}}. */
    public static final Namespace DECIDED = PreparedTransaction.OUTCOMES;
    /** A coordinator's commits, until all participants have applied them: {@code {_id, participants, commitTimestamp}}. */
    public static final Namespace COORDINATORS = new Namespace("config", "transaction_coordinators");

    public static final List<Namespace> ALL = List.of(PREPARED, PARTS, DECIDED, COORDINATORS);
    public static final String LOCKS = "locks";
    public static final String CHANGES = "changes";
    public static final String PATCHED_BYTES = "patchedBytes";

    private PreparedRows() {}

    public static Optional<StoredRecord> find(Snapshot snapshot, Namespace namespace, RawDocument id) {
        return snapshot.catalog()
                .find(namespace)
                .flatMap(collection -> Lookup.byId(snapshot, collection, KeyString.of(id.toBson())));
    }

    public static RawDocument partId(RawDocument transaction, String field, int part) {
        return new RawBuilder()
                .put("of", transaction)
                .put("kind", field)
                .put("part", part)
                .build();
    }
}
