package io.ostraka.router.write;

import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ShardRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The next statements of a batch, which can run in one internal transaction.
 *
 * @param routes a {@link Route.One} or {@link Route.Nothing} for each statement, by its position in the batch
 * @param pick present if the routes come from a read
 */
@NullMarked
record BatchWindow(NavigableMap<Integer, Route> routes, Optional<Picker.Pick> pick) {
    static final int MAX_BYTES = 4 << 20;

    static BatchWindow empty() {
        return new BatchWindow(new TreeMap<>(), Optional.empty());
    }

    boolean isEmpty() {
        return routes.isEmpty();
    }

    boolean isLocated() {
        return pick.isPresent();
    }

    ShardRequest fence(ShardRequest request) {
        return pick.isPresent() ? pick.get().fence(request) : request;
    }

    /** Returns one batch for each shard. */
    List<ShardBatch> batches() {
        Map<ShardId, ShardBatch> batches = new LinkedHashMap<>();
        routes.forEach((index, route) -> {
            if (route instanceof Route.One(var shard, var statement)) {
                var _ = batches.computeIfAbsent(shard, ShardBatch::new).add(index, statement);
            }
        });
        return List.copyOf(batches.values());
    }

    /** Numbers the runs of statements for one shard, so that change streams show the statements in their order. */
    Map<ShardId, List<Integer>> steps() {
        Map<ShardId, List<Integer>> steps = new HashMap<>();
        ShardId previous = null;
        int step = 0;
        for (Route route : routes.values()) {
            if (route instanceof Route.One one) {
                step += one.shard().equals(previous) ? 0 : 1;
                previous = one.shard();
                steps.computeIfAbsent(one.shard(), _ -> new ArrayList<>()).add(step);
            }
        }
        return steps;
    }
}
