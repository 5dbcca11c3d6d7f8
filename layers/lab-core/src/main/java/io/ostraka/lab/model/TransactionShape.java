package io.ostraka.lab.model;

import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * A transaction without its values.
 *
 * @param sharedValues for each value that all statements contain, the fields that hold it, by collection. A collection
 *     whose statements were logged without values is absent.
 * @param insertsOrDeletes the collections in which it inserts or deletes documents
 */
@NullMarked
public record TransactionShape(
        Set<String> collections, Set<Map<String, Set<String>>> sharedValues, Set<String> insertsOrDeletes) {

    /** Returns whether a shape is common enough to relate fields. Rare shapes come from values that are equal by chance. */
    public static boolean isFrequent(long count, long total) {
        return count * 50 >= total;
    }

    /** Returns whether the statements may share a value, but those of some collection were logged without values. */
    public boolean omitsValues() {
        return sharedValues.stream().anyMatch(fields -> !fields.keySet().containsAll(collections));
    }

    /** Returns whether a field can hold a value that all statements share, as far as the log shows. */
    public boolean mayShare(String collection, String field) {
        return sharedValues.stream()
                .anyMatch(
                        fields -> fields.getOrDefault(collection, Set.of(field)).contains(field));
    }

    /** Returns whether all statements have one value in the given field of their collection, as far as the log shows. */
    public boolean sharesValue(Function<String, String> fieldByCollection) {
        return sharedValues.stream()
                .anyMatch(fields -> fields.entrySet().stream()
                        .allMatch(entry -> entry.getValue().contains(fieldByCollection.apply(entry.getKey()))));
    }
}
