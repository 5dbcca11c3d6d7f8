package io.ostraka.command.watch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * A condition that every event of a stream satisfies. It is the part of the leading {@code $match} stages that an index or a
 * routing table can use, so it may also hold for events that the stream filters out. No comparison holds for a missing field.
 */
@NullMarked
public sealed interface EventCondition {
    record And(List<EventCondition> parts) implements EventCondition {}

    record Or(List<EventCondition> branches) implements EventCondition {}

    /** A comparison of one of an event's fields with scalars. */
    sealed interface Comparison extends EventCondition {
        String path();

        /** Returns the query operator with its operand. */
        BsonDocument operator();
    }

    /** Equality with one of the values, which are mapped by their index keys. */
    record In(String path, Map<KeyString, BsonValue> values) implements Comparison {
        static In of(String path, List<BsonValue> values) {
            Map<KeyString, BsonValue> byKey = new LinkedHashMap<>();
            values.forEach(value -> byKey.put(KeyString.of(value), value));
            return new In(path, Collections.unmodifiableMap(byKey));
        }

        @Override
        public BsonDocument operator() {
            return new BsonDocument("$in", new BsonArray(List.copyOf(values.values())));
        }

        /** Whether the field has the same value in many events, unlike a field of the document. */
        private boolean isBroad() {
            return path.equals("operationType") || path.startsWith("ns.");
        }
    }

    record Range(String path, BsonDocument operator) implements Comparison {}

    /**
     * Extracts the condition of a stream.
     *
     * @param stages the valid stages that follow {@code $changeStream}
     * @param simpleCollation whether strings compare by their bytes
     */
    static EventCondition of(List<RawDocument> stages, ChangeStreamRequest request, boolean simpleCollation) {
        return new EventConditionParser(request, simpleCollation).parse(stages);
    }

    /**
     * Returns false only if an event fails this condition.
     *
     * @param valuesAt returns the keys of the event's scalars at a path, or empty if they are unknown
     */
    default boolean mayMatch(Function<String, Optional<Set<KeyString>>> valuesAt) {
        return switch (this) {
            case And(var parts) -> parts.stream().allMatch(part -> part.mayMatch(valuesAt));
            case Or(var branches) -> branches.stream().anyMatch(branch -> branch.mayMatch(valuesAt));
            case In(var path, var values) ->
                valuesAt.apply(path)
                        .map(found -> found.stream().anyMatch(values::containsKey))
                        .orElse(true);
            case Range _ -> true;
        };
    }

    /** Returns equalities of which each matching event satisfies at least one, or empty if there are none. */
    default Optional<List<In>> indexTerms() {
        return switch (this) {
            case And(var parts) ->
                parts.stream()
                        .flatMap(part -> part.indexTerms().stream())
                        .min(Comparator.comparingLong(
                                terms -> terms.stream().filter(In::isBroad).count()));
            case Or(var branches) -> {
                List<Optional<List<In>>> terms =
                        branches.stream().map(EventCondition::indexTerms).toList();
                yield terms.contains(Optional.empty())
                        ? Optional.empty()
                        : Optional.of(terms.stream()
                                .flatMap(branch -> branch.orElseThrow().stream())
                                .toList());
            }
            case In in -> Optional.of(List.of(in));
            case Range _ -> Optional.empty();
        };
    }

    /** Returns the condition as the filter of a {@code $match}. */
    default BsonDocument toFilter() {
        return switch (this) {
            case And(var parts) -> parts.isEmpty() ? new BsonDocument() : new BsonDocument("$and", filters(parts));
            case Or(var branches) -> new BsonDocument("$or", filters(branches));
            case Comparison comparison -> new BsonDocument(comparison.path(), comparison.operator());
        };
    }

    private static BsonArray filters(List<EventCondition> conditions) {
        return new BsonArray(conditions.stream().map(EventCondition::toFilter).toList());
    }
}
