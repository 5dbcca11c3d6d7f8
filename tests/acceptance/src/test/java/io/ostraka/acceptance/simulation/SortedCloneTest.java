package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

/** Reshards from shards 0 and 1 to shard 2 by a field that is unrelated to the donors' order, and interrupts the recipient. */
class SortedCloneTest {
    private static final int RECIPIENT = 2;
    private static final int KEYS = 7;
    private static final Duration ELECTION = Duration.ofMillis(10);

    private final Random random = new Random(1);
    private final Scheduler scheduler = new Scheduler(1);
    private final LossyNetwork network = new LossyNetwork(scheduler, 1, 0, 0);

    /** The new shard key of each document. */
    private final Map<Integer, Integer> model = new TreeMap<>();

    private World world;
    private Client client;
    private Path spill;

    @Test
    void aNewPrimaryWritesOnlyTheRestWhileKeysChange() {
        simulate(() -> {
            load(400, 30_000);
            reshardBeside(() -> {
                long first = interruptWhenStored(1);
                for (int id = 0; id < 40; id++) {
                    changeKey(id * 10);
                }
                long second = interruptWhenStored(first + 1);
                assertThat(second).isLessThan(400);
            });
            assertThat(world.shard(RECIPIENT).engine().files().ingestedTables()).isGreaterThan(2);
        });
    }

    @Test
    void aRecipientThatCannotSortWritesTheRestUnsorted() {
        int documentBytes = 1 << 20;
        int count = (int) (HeapShare.RESHARDING_SORT.bytes() / documentBytes) + 16;
        simulate(() -> {
            load(count, documentBytes);
            reshardBeside(() -> {
                await(() -> stored() > 0);
                assertThat(spill).isNotEmptyDirectory();
                BsonDocument progress = progress();
                assertThat(progress.getString("msg").getValue()).isEqualTo("writing documents");
                assertThat(progress.getInt64("remainingOperationTimeEstimatedSecs")
                                .getValue())
                        .isPositive();
                assertThat(progress.getInt64("diskBytesUsed").getValue()).isPositive();
                World.together(List.of(() -> world.stepDown(RECIPIENT, Duration.ofSeconds(5)), () -> {
                    await(this::isSpillEmpty);
                    assertThat(stored()).isLessThan(15);
                    replaceSpillByFile();
                }));
            });
        });
    }

    @Test
    void anAbortDeletesTheTemporaryFiles() {
        int documentBytes = 1 << 20;
        simulate(() -> {
            load((int) (HeapShare.RESHARDING_SORT.bytes() / documentBytes) + 16, documentBytes);
            World.together(List.of(() -> assertThatThrownBy(this::reshard).hasMessageContaining("aborted"), () -> {
                await(() -> !isSpillEmpty());
                run("{abortReshardCollection: 'd.c'}");
            }));
            assertThat(isSpillEmpty()).isTrue();
            assertThat(world.shard(RECIPIENT).snapshots().catalog().all())
                    .noneMatch(entry -> entry.namespace().collection().startsWith("localReshardingProgress"));
        });
    }

    private BsonDocument progress() {
        return world.clientOfShard(RECIPIENT)
                .all(
                        "admin",
                        BsonDocument.parse(
                                "{aggregate: 1, cursor: {}, pipeline: [{$currentOp: {allUsers: true}}, {$match: {recipientState: {$exists: true}}}]}"))
                .getFirst();
    }

    private boolean isSpillEmpty() {
        if (!Files.isDirectory(spill)) {
            return true;
        }
        try (Stream<Path> files = Files.list(spill)) {
            return files.findAny().isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void replaceSpillByFile() {
        try {
            Files.delete(spill);
            Files.createFile(spill);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long interruptWhenStored(long documents) {
        await(() -> stored() >= documents);
        world.stepDown(RECIPIENT, ELECTION);
        return stored();
    }

    private long stored() {
        try (Snapshot snapshot = world.shard(RECIPIENT).snapshot()) {
            return snapshot.catalog().all().stream()
                    .filter(entry -> ReshardPlan.isCopy(entry.namespace()))
                    .mapToLong(entry -> snapshot.totals(entry).documents())
                    .sum();
        }
    }

    private void await(BooleanSupplier condition) {
        for (int polls = 0; !condition.getAsBoolean(); polls++) {
            assertThat(polls)
                    .as("the condition holds within a simulated minute")
                    .isLessThan(600_000);
            scheduler.pause(100_000);
        }
    }

    private void changeKey(int id) {
        int key = random.nextInt(KEYS);
        var _ = client.write(
                "d",
                BsonDocument.parse("{update: 'c', updates: [{q: {_id: " + id + "}, u: {$set: {k: " + key + "}}}]}"));
        model.put(id, key);
    }

    private void load(int count, int bytes) {
        run("{balancerStop: 1}");
        run("{enableSharding: 'd', primaryShard: 'shard0'}");
        run("{shardCollection: 'd.c', key: {_id: 1}}");
        run("{split: 'd.c', middle: {_id: " + count / 3 + "}}");
        run("{moveChunk: 'd.c', find: {_id: 0}, to: 'shard1'}");
        var _ = client.untilKnown(
                "d", BsonDocument.parse("{createIndexes: 'c', indexes: [{key: {k: -1, _id: 1}, name: 'k'}]}"));
        BsonString filler = new BsonString("x".repeat(bytes));
        List<BsonDocument> batch = new ArrayList<>();
        for (int id = 0; id < count; id++) {
            model.put(id, random.nextInt(KEYS));
            batch.add(new BsonDocument("_id", new BsonInt32(id))
                    .append("k", new BsonInt32(model.get(id)))
                    .append("filler", filler));
            if (batch.size() * bytes >= 1 << 20 || id == count - 1) {
                assertThat(client.write(
                                "d",
                                new BsonDocument("insert", new BsonString("c"))
                                        .append("documents", new BsonArray(batch))))
                        .doesNotContainKey("writeErrors");
                batch.clear();
            }
        }
    }

    private void reshard() {
        run("{reshardCollection: 'd.c', key: {k: 1}, numInitialChunks: 1, shardDistribution: [{shard: 'shard2'}]}");
    }

    private void reshardBeside(Runnable faults) {
        World.together(List.of(this::reshard, faults));
        for (String hint : List.of("{$natural: 1}", "{_id: 1}", "'k'")) {
            assertThat(client
                            .all(
                                    "d",
                                    BsonDocument.parse(
                                            "{find: 'c', batchSize: 1000, projection: {k: 1}, hint: " + hint + "}"))
                            .stream()
                            .collect(Collectors.toMap(
                                    found -> found.getInt32("_id").getValue(),
                                    found -> found.getInt32("k").getValue())))
                    .isEqualTo(model);
        }
        assertThat(isSpillEmpty()).isTrue();
    }

    private void run(String command) {
        var _ = world.client().untilKnown("admin", BsonDocument.parse(command));
    }

    private void simulate(Runnable scenario) {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            spill = folder.path().resolve("shard" + RECIPIENT).resolve("spill");
            scheduler.run(() -> {
                try (World started = new World(scheduler, random, network, folder.path(), resources, Mutant.NONE, 3)) {
                    world = started;
                    client = world.client();
                    scenario.run();
                }
            });
        }
    }
}
