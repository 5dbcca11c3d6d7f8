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
 */
@NullMarked
public record TransactionShape(Set<String> collections, Set<Map<String, Set<String>>> sharedValues) {

    /** Returns whether all statements have one value in the given field of their collection, as far as the log shows. */
    public boolean sharesValue(Function<String, String> fieldByCollection) {
        return sharedValues.stream()
                .anyMatch(fields -> fields.entrySet().stream()
                        .allMatch(entry -> entry.getValue().contains(fieldByCollection.apply(entry.getKey()))));
    }
}
