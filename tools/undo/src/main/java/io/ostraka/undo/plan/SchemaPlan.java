package io.ostraka.undo.plan;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import io.ostraka.undo.source.CollectionInfo;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * What an undo creates besides documents. It never drops anything.
 *
 * @param creates whether the collection is created and sharded first
 * @param indexes the indexes to build afterwards
 */
@NullMarked
public record SchemaPlan(boolean creates, Layout layout, List<BsonDocument> indexes, List<BsonDocument> searchIndexes) {
    public static final SchemaPlan NOTHING = new SchemaPlan(false, Layout.NONE, List.of(), List.of());

    /** Brings a whole collection back. */
    public static SchemaPlan creating(CollectionInfo past, Layout layout) {
        return new SchemaPlan(true, layout, past.indexes(), past.searchIndexes());
    }

    /** Brings back the indexes of a past collection that none of its later states has, and moves it as the layout says. */
    public static SchemaPlan missingIndexes(CollectionInfo past, List<CollectionInfo> later, Layout layout) {
        return new SchemaPlan(
                false,
                layout,
                missing(past, later, CollectionInfo::indexes),
                missing(past, later, CollectionInfo::searchIndexes));
    }

    private static List<BsonDocument> missing(
            CollectionInfo past, List<CollectionInfo> later, Function<CollectionInfo, List<BsonDocument>> indexes) {
        Set<String> names = later.stream()
                .flatMap(each -> indexes.apply(each).stream())
                .map(index -> text(index, "name"))
                .collect(Collectors.toSet());
        return indexes.apply(past).stream()
                .filter(index -> !names.contains(text(index, "name")))
                .toList();
    }

    /** Whether the collection is created or moved before documents are inserted. */
    public boolean preparesCollection() {
        return creates || layout.movedTo().isPresent();
    }

    public boolean isEmpty() {
        return !preparesCollection() && indexes.isEmpty() && searchIndexes.isEmpty();
    }

    static SchemaPlan of(BsonDocument stored) {
        return new SchemaPlan(
                flag(stored, "creates"),
                new Layout(stored.getDocument("layout")),
                Bsons.documents(stored, "indexes"),
                Bsons.documents(stored, "searchIndexes"));
    }

    BsonDocument toBson() {
        return doc("creates", creates, "layout", layout.stored(), "indexes", indexes, "searchIndexes", searchIndexes);
    }
}
