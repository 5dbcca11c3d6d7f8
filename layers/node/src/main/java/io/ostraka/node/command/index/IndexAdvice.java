package io.ostraka.node.command.index;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.IndexTrial;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.WastefulQueries;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.run.RunContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * An index that would cut the work of a query at least tenfold.
 *
 * @param hidden whether the index exists, but is hidden
 * @param examined the keys and documents that the query would examine with it
 */
@NullMarked
record IndexAdvice(IndexDefinition index, boolean hidden, long examined) {
    private static final int GAIN = 10;

    /** Tries the hidden indexes, and then new ones. Each trial gets a context of its own. */
    static Optional<IndexAdvice> find(
            Snapshot snapshot,
            ReadableCollection collection,
            WastefulQueries.Example example,
            Supplier<RunContext> contexts) {
        Deque<IndexDefinition> candidates = new ArrayDeque<>();
        collection.indexes().stream()
                .filter(IndexEntry::isReady)
                .map(IndexEntry::definition)
                .filter(index -> index.hidden() && index.isOrdered())
                .forEach(candidates::add);
        example.query().keyPatterns().forEach(pattern -> candidates.add(define(pattern, collection, example)));
        while (!candidates.isEmpty()) {
            IndexDefinition index = candidates.poll();
            if (!index.hidden() && exists(index, collection)) {
                return Optional.empty();
            }
            IndexTrial trial = new IndexTrial(snapshot, collection, example.query(), index, contexts.get());
            OptionalLong examined = trial.examinedUpTo(example.examined() / GAIN);
            List<IndexField> arrays = trial.arrayFields();
            if (arrays.size() > 1 && !index.hidden()) {
                // An index can have only one array.
                BsonDocument pattern = index.keyPattern().toBson();
                arrays.stream()
                        .skip(1)
                        .forEach(field -> pattern.remove(field.path().text()));
                candidates.addFirst(define(pattern, collection, example));
            } else if (examined.isPresent()) {
                return Optional.of(new IndexAdvice(index, index.hidden(), examined.getAsLong()));
            }
        }
        return Optional.empty();
    }

    private static IndexDefinition define(
            BsonDocument pattern, ReadableCollection collection, WastefulQueries.Example example) {
        StringBuilder name = new StringBuilder(pattern.entrySet().stream()
                .map(field -> field.getKey() + "_" + field.getValue().asNumber().intValue())
                .collect(Collectors.joining("_")));
        while (collection.index(name.toString()).isPresent()) {
            name.append('_');
        }
        return IndexDefinition.parse(new RawBuilder()
                        .put("key", pattern)
                        .put("name", name.toString())
                        .build())
                .withCollation(example.query().collation());
    }

    /** Whether an index, even one that is still being built, starts with the fields of another. */
    private static boolean exists(IndexDefinition wanted, ReadableCollection collection) {
        int size = wanted.fields().size();
        return collection.indexes().stream()
                .map(IndexEntry::definition)
                .anyMatch(index -> index.isComplete()
                        && !index.hidden()
                        && index.collation().equals(wanted.collation())
                        && index.fields().size() >= size
                        && index.fields().subList(0, size).equals(wanted.fields()));
    }
}
