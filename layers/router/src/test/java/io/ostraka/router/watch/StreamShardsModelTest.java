package io.ostraka.router.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.watch.EventCondition;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.ShardId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;

/** Compares the shards that a stream chooses with those that can have a matching event, in seeded histories. */
class StreamShardsModelTest {
    private static final int SEEDS = 2_000;
    private static final int STEPS = 25;
    private static final List<ShardId> NAMES =
            Stream.of("a", "b", "c", "d").map(ShardId::new).toList();
    private static final List<String> PATHS = List.of("documentKey.k", "fullDocument.k", "fullDocumentBeforeChange.k");

    @Test
    void aStreamReadsEveryShardThatCanHaveAnEventAndFailsOnlyForAFormerHolder() {
        int failed = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            ModelCluster cluster = drawHistory(random);
            cluster.condition = drawCondition(random, 2);
            int start = random.nextInt(cluster.states.size());
            try {
                follow(cluster, start, random, seed);
            } catch (CommandException error) {
                assertThat(error.code()).isEqualTo(ErrorCode.CHANGE_STREAM_HISTORY_LOST);
                assertThat(mayFail(cluster, start))
                        .as("seed %d: %s", seed, error.getMessage())
                        .isTrue();
                failed++;
            }
        }
        assertThat(failed).isBetween(SEEDS / 50, SEEDS / 2);
    }

    /** Opens a stream at some later time, and moves it through the history while the present runs ahead. */
    private static void follow(ModelCluster cluster, int start, Random random, int seed) {
        List<ModelCluster.State> states = cluster.states;
        int present = random.nextInt(start, states.size());
        cluster.now = states.get(present).time() + ModelCluster.SECOND;
        StreamStart plan = StreamStart.plan(
                Optional.of(ResumeToken.highWater(states.get(start).time())), cluster, cluster.check());
        StreamShards shards = plan.shards();
        Optional<StreamTarget> target = plan.target();
        for (int step = start; step < states.size(); step++) {
            ModelCluster.State state = states.get(step);
            present = Math.clamp(present + random.nextInt(4), step, states.size() - 1);
            cluster.now = states.get(present).time() + ModelCluster.SECOND;
            for (PlacementEvent event : step == start ? List.<PlacementEvent>of() : state.events()) {
                shards =
                        shards.after(event, () -> cluster.shardsAt(state.time()).all());
            }
            if (target.isEmpty() && random.nextBoolean()) {
                target = cluster.target();
            }
            if (target.isPresent() && target.get().time() == state.time() + ModelCluster.SECOND) {
                shards = target.get().owners().isPresent()
                        ? target.get().owners().get()
                        : shards;
                target = Optional.empty();
            }
            assertThat(shards.shards().stream()
                            .filter(shard ->
                                    cluster.check().mustRead(shard, state.time(), ResumeToken.highWater(state.time()))))
                    .as("seed %d, step %d: %s of %s", seed, step, state, cluster.condition.toFilter())
                    .containsAll(withEvents(state, cluster.condition));
        }
    }

    /** Tries every write: a shard changes a key only to another one that it owns. */
    private static Set<ShardId> withEvents(ModelCluster.State state, EventCondition condition) {
        if (state.primary().isEmpty()) {
            return state.shards().stream().map(PlacementEvent.ShardAdded::shard).collect(Collectors.toSet());
        }
        if (state.owners().isEmpty()) {
            return state.holders();
        }
        Set<ShardId> shards = new TreeSet<>(state.dropper().stream().toList());
        for (int before = 0; before < ModelCluster.KEYS; before++) {
            for (int after = 0; after < ModelCluster.KEYS; after++) {
                if (state.owners().get(before).equals(state.owners().get(after)) && matches(condition, before, after)) {
                    shards.add(state.owners().get(before));
                }
            }
        }
        return shards;
    }

    private static boolean matches(EventCondition condition, int before, int after) {
        return condition.mayMatch(path ->
                Optional.of(Set.of(KeyString.of(new BsonInt32(path.equals("fullDocument.k") ? after : before)))));
    }

    /** Whether a shard was removed that has held the collection since the start, or last before a drop, or may have had its database. */
    private static boolean mayFail(ModelCluster cluster, int start) {
        List<ModelCluster.State> states = cluster.states;
        Set<ShardId> held = new HashSet<>();
        for (int i = start; i >= 0 && held.isEmpty(); i--) {
            held.addAll(states.get(i).owners());
        }
        for (ModelCluster.State state : states.subList(start, states.size())) {
            held.addAll(state.holders());
            if (states.subList(start, states.size()).stream()
                    .anyMatch(any -> any.owners().isEmpty())) {
                state.primary().ifPresent(held::add);
            }
            if (state.primary().isEmpty()) {
                held.addAll(NAMES);
            }
        }
        return cluster.shardEvents(states.get(start).time(), states.getLast().time()).stream()
                .anyMatch(event -> event instanceof PlacementEvent.ShardRemoved(ShardId shard) && held.contains(shard));
    }

    private static ModelCluster drawHistory(Random random) {
        ModelCluster cluster = new ModelCluster().add(NAMES.get(0)).add(NAMES.get(1));
        while (cluster.states.size() < STEPS) {
            ModelCluster.State state = cluster.states.getLast();
            List<ShardId> present = state.shards().stream()
                    .map(PlacementEvent.ShardAdded::shard)
                    .toList();
            Supplier<ShardId> any = () -> present.get(random.nextInt(present.size()));
            ShardId name = NAMES.get(random.nextInt(NAMES.size()));
            int action = random.nextInt(20);
            if (action < 8) {
                if (!present.contains(name)) {
                    cluster.add(name);
                } else if (!state.holders().contains(name)
                        && !state.primary().orElse(present.getFirst()).equals(name)) {
                    cluster.remove(name);
                }
            } else if (state.primary().isEmpty()) {
                cluster.setPrimary(any.get());
            } else if (action == 8) {
                cluster.setPrimary(any.get());
            } else if (action == 9 || state.owners().isEmpty()) {
                cluster.place(any.get(), any.get(), any.get(), any.get());
            } else if (action == 10) {
                cluster.drop();
            } else if (action == 11) {
                cluster.configure();
            } else {
                cluster.migrate(random.nextInt(ModelCluster.KEYS), any.get());
            }
        }
        return cluster;
    }

    private static EventCondition drawCondition(Random random, int depth) {
        int kind = depth == 0 ? 0 : random.nextInt(4);
        if (kind == 0) {
            BsonValue key = new BsonInt32(random.nextInt(ModelCluster.KEYS));
            return new EventCondition.In(PATHS.get(random.nextInt(PATHS.size())), Map.of(KeyString.of(key), key));
        }
        List<EventCondition> parts = List.of(drawCondition(random, depth - 1), drawCondition(random, depth - 1));
        return kind == 1 ? new EventCondition.Or(parts) : new EventCondition.And(parts);
    }
}
