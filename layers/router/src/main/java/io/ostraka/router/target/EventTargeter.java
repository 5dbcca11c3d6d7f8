package io.ostraka.router.target;

import io.ostraka.command.watch.EventCondition;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the shards that can have a collection's change events. A shard writes only documents that it owns both before and after
 * the write, so the shard key in each part of an event leads to that event's shard. The result is always the owners of one
 * set of keys, which a stream can follow through migrations.
 */
@NullMarked
public final class EventTargeter {
    /** The two images can have different keys, so conditions on different parts are not combined. */
    private static final List<String> PARTS = List.of("documentKey.", "fullDocument.", "fullDocumentBeforeChange.");

    /** A stream does not inherit its collection's collation, and a condition has no strings under another one. */
    private static final Optional<RawDocument> SIMPLE_COLLATION =
            Optional.of(new RawBuilder().put("locale", "simple").build());

    private EventTargeter() {}

    public static Set<ShardId> shards(Routing routing, EventCondition condition) {
        // A time series places a measurement by its bucket's bounds.
        if (!routing.isSharded() || routing.timeSeries().isPresent()) {
            return routing.shards();
        }
        return switch (condition) {
            case EventCondition.And(var parts) -> shardsOfAll(routing, parts);
            case EventCondition.Or(var branches) -> {
                Set<ShardId> union = new TreeSet<>();
                branches.forEach(branch -> union.addAll(shards(routing, branch)));
                yield union;
            }
            case EventCondition.Comparison comparison -> shardsOfAll(routing, List.of(comparison));
        };
    }

    /**
     * Returns the shards of the most selective condition. An intersection would not stay valid: a migration can bring the keys of
     * two conditions together on a shard, although the stream has read neither of their owners.
     */
    private static Set<ShardId> shardsOfAll(Routing routing, List<EventCondition> conditions) {
        List<Set<ShardId>> candidates = new ArrayList<>();
        Map<String, BsonArray> byPart = new TreeMap<>();
        List<String> key = routing.table().orElseThrow().key().fields();
        for (EventCondition condition : conditions) {
            if (!(condition instanceof EventCondition.Comparison comparison)) {
                candidates.add(shards(routing, condition));
                continue;
            }
            for (String part : PARTS) {
                key.stream()
                        .filter(field -> comparison.path().equals(part + field))
                        .forEach(field -> byPart.computeIfAbsent(part, _ -> new BsonArray())
                                .add(new BsonDocument(field, comparison.operator())));
            }
        }
        for (BsonArray filters : byPart.values()) {
            Filter filter = FilterParser.parse(new BsonDocument("$and", filters));
            candidates.add(Targeter.of(routing, filter, SIMPLE_COLLATION).shards());
        }
        return candidates.stream().min(Comparator.comparingInt(Set::size)).orElseGet(routing::shards);
    }
}
