package io.ostraka.router.write;

import io.ostraka.command.request.write.Within;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.WriteScope;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The shards a statement of many documents has yet to reach, each with the ranges it is held to there. Immutable.
 *
 * @param table by which the shards own the ranges
 * @param ranges by shard; empty for all it owns
 * @param former what is left of a former key's ranges, where the collection has got another one since it began
 */
record ManyShards(
        RawDocument statement,
        RoutingTable table,
        Map<ShardId, Optional<KeyRanges>> ranges,
        Optional<WriteScope.Former> former) {
    static ManyShards of(Routing routing, Route.Many many) {
        Map<ShardId, Optional<KeyRanges>> all = new TreeMap<>();
        many.shards().forEach(shard -> all.put(shard, Optional.empty()));
        return new ManyShards(many.statement(), routing.table().orElseThrow(), all, Optional.empty());
    }

    List<ShardBatch> batches(int index) {
        List<ShardBatch> batches = new ArrayList<>();
        ranges.forEach((shard, held) -> {
            ShardBatch batch = new ShardBatch(shard);
            if (batch.add(index, held(held))) {
                batches.add(batch);
            }
        });
        return batches;
    }

    private RawDocument held(Optional<KeyRanges> to) {
        if (to.isEmpty() && former.isEmpty()) {
            return statement;
        }
        RawBuilder held = new RawBuilder(statement.size() + 256).elements(statement);
        Within.add(held, new WriteScope(to, former));
        return held.build();
    }

    /** Whether the documents are those this was made for, perhaps in another generation or by another key. */
    boolean isSameCollection(Routing now) {
        return now.isOf(table.head().uuid());
    }

    boolean isOfOtherGeneration(Routing now) {
        return now.table()
                .filter(other -> other.generation().equals(table.generation()))
                .isEmpty();
    }

    /**
     * What is left when some shards are done: the others' ranges, by their owners now.
     *
     * @return nothing where the collection is not the one it was
     */
    Optional<ManyShards> left(Set<ShardId> done, Routing now) {
        if (now.table().isEmpty()) {
            return Optional.empty();
        }
        RoutingTable fresh = now.table().get();
        KeyRanges missed = missed(done);
        Map<ShardId, Optional<KeyRanges>> next = new TreeMap<>();
        // A change of the global indexes starts a generation in which the ranges keep their meaning.
        if (fresh.head().uuid().equals(table.head().uuid()) && fresh.key().equals(table.key())) {
            fresh.divide(missed).forEach((shard, here) -> next.put(shard, Optional.of(here)));
            return Optional.of(new ManyShards(statement, fresh, next, former));
        }
        if (!isSameCollection(now) || former.isPresent()) {
            return Optional.empty();
        }
        // Where its documents are now says nothing of where they were: all shards look for those that were missed.
        fresh.shards().forEach(shard -> next.put(shard, Optional.empty()));
        return Optional.of(
                new ManyShards(statement, fresh, next, Optional.of(new WriteScope.Former(table.key(), missed))));
    }

    /** Returns the documents that the statement has yet to reach. */
    WriteScope scope() {
        return new WriteScope(Optional.of(missed(Set.of())), former);
    }

    private KeyRanges missed(Set<ShardId> done) {
        List<KeyRange> missed = new ArrayList<>();
        ranges.forEach((shard, held) -> {
            if (!done.contains(shard)) {
                missed.addAll(held.orElseGet(() -> table.rangesOf(shard)).asList());
            }
        });
        return KeyRanges.of(missed);
    }
}
