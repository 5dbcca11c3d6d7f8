package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.command.transaction.CommitRequests.KeepAliveRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.sharding.protocol.MigrationRequests.MoveSessionsRequest;
import io.ostraka.sharding.protocol.VerificationRequests.VerifyRequest;
import io.ostraka.sharding.remote.ReplicaSetProbe;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In simulated time, an operation that is making progress completes, and one that cannot ends with a reason. */
class SlowOperationsTest {
    private static final long SEED = 1;

    /** Random, so that it stays large in a compressed table file. */
    private static final String LARGE =
            new String(new Random(1).ints(70_000, 'a', 'z').toArray(), 0, 70_000);

    private static final String SESSION =
            "lsid: {id: UUID('00000000-0000-4000-8000-000000000001')}, txnNumber: NumberLong(1)";
    private static final String MOVE_COLLECTION = "{moveCollection: 'd.plain', toShard: 'shard1'}";
    private static final Duration OVER_AN_HOUR = Duration.ofMinutes(62);

    private final Scheduler scheduler = new Scheduler(SEED);
    private final LossyNetwork network = new LossyNetwork(scheduler, SEED, 0, 0);
    private int shards = 2;
    private World world;
    private Client client;
    private Duration patience = Duration.ofMinutes(10);

    @Test
    void transactionCommitsAfterSlowPrepare() throws Exception {
        simulate(() -> {
            writeInTransaction(1, 101);
            world.slowLargeWrites(1, Duration.ofSeconds(45));
            scheduler.pause(Duration.ofSeconds(30).toNanos());
            commit();
            assertThat(count("c", "{}")).isEqualTo(2);
        });
    }

    @Test
    @Tag("long")
    void prepareBeyondTheLifetimeAbortsAndNamesTheParameter() throws Exception {
        simulate(() -> {
            writeInTransaction(1, 101);
            world.slowLargeWrites(1, Duration.ofSeconds(70));
            assertThatThrownBy(this::commit).hasMessageContaining("transactionLifetimeLimitSeconds");
            scheduler.pause(Duration.ofMinutes(3).toNanos());
            assertThat(world.preparedTransactions()).isZero();
            assertThat(count("c", "{}")).isZero();
        });
    }

    @Test
    @Tag("long")
    void routerReportsThatAReadTimedOutOnAPreparedTransaction() throws Exception {
        simulate(() -> {
            writeInTransaction(1, 101);
            world.slowLargeWrites(0, Duration.ofMinutes(3));
            World.together(List.of(this::commit, () -> {
                scheduler.pause(Duration.ofSeconds(2).toNanos());
                BsonTimestamp afterPrepare =
                        run("d", "{insert: 'c', documents: [{k: 200}]}").getTimestamp("operationTime");
                String concern = new BsonDocument("afterClusterTime", afterPrepare).toJson();
                assertThatThrownBy(() -> run("d", "{find: 'c', filter: {k: 101}, readConcern: " + concern + "}"))
                        .isInstanceOfSatisfying(
                                CommandException.class,
                                error -> assertThat(error.code()).isEqualTo(ErrorCode.EXCEEDED_TIME_LIMIT));
            }));
        });
    }

    @Test
    @Tag("long")
    void shardKeyUpdateExpiresWithoutTheRoutersHeartbeats() throws Exception {
        simulate(() -> {
            insert("c", 1, "x".repeat(1_000_000));
            network.slowLargeReplies(Duration.ofSeconds(50));
            network.observe(frame -> {
                if (new String(frame, StandardCharsets.ISO_8859_1).contains(KeepAliveRequest.NAME)) {
                    scheduler.pause(Duration.ofSeconds(30).toNanos());
                }
            });
            assertThatThrownBy(() ->
                            run("d", "{findAndModify: 'c', query: {k: 0}, update: {$set: {k: 101}}, " + SESSION + "}"))
                    .isInstanceOfSatisfying(
                            CommandException.class,
                            error -> assertThat(error.code()).isEqualTo(ErrorCode.WRITE_CONFLICT));
            assertThat(count("c", "{k: 0}")).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @CsvSource({"8, 8", "160, 0", "0, 160"})
    @Tag("long")
    void shardKeyUpdateMovesALargeDocument(int transferSeconds, int commitSeconds) throws Exception {
        simulate(() -> {
            insert("c", 1, "x".repeat(4_000_000));
            network.slowLargeReplies(Duration.ofSeconds(transferSeconds));
            world.slowLargeWrites(1, Duration.ofSeconds(commitSeconds));
            run("d", "{update: 'c', updates: [{q: {k: 0}, u: {$set: {k: 101}}}], " + SESSION + "}");
            assertThat(count("c", "{k: 101}")).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @MethodSource("removals")
    @Tag("long")
    void shardKeyUpdateYieldsToRemovalOfItsCollection(
            int from, int to, String database, String ddl, boolean reader, String primary) throws Exception {
        simulate(() -> {
            run("admin", "{movePrimary: 'd', to: '" + primary + "'}");
            updateShardKeyDuring(from, to, reader, () -> run(database, ddl));
        });
    }

    @ParameterizedTest
    @MethodSource("removals")
    @Tag("long")
    void transactionYieldsToRemovalOfItsCollection(
            int first, int second, String database, String ddl, boolean reader, String primary) throws Exception {
        simulate(() -> {
            run("admin", "{movePrimary: 'd', to: '" + primary + "'}");
            writeInTransaction(first);
            overlap(reader, () -> run(database, ddl), () -> {
                scheduler.pause(Duration.ofSeconds(1).toNanos());
                try {
                    run("d", "{insert: 'c', documents: [{k: " + second + "}], autocommit: false, " + SESSION + "}");
                    commit();
                } catch (CommandException error) {
                    assertThat(error.code()).matches(RetryLabels::isTransient);
                }
            });
            assertThat(count("c", "{}")).isZero();
        });
    }

    @ParameterizedTest
    @CsvSource({"0, 101", "101, 0"})
    @Tag("long")
    void shardKeyUpdateYieldsToReplacementOfItsCollection(int from, int to) throws Exception {
        simulate(() -> {
            run("admin", "{shardCollection: 'd.other', key: {k: 'hashed'}}");
            updateShardKeyDuring(
                    from, to, false, () -> run("admin", "{renameCollection: 'd.other', to: 'd.c', dropTarget: true}"));
        });
    }

    private void updateShardKeyDuring(int from, int to, boolean reader, Runnable ddl) {
        run("d", "{insert: 'c', documents: [{k: " + from + ", text: '" + "x".repeat(1_000_000) + "'}]}");
        network.slowLargeReplies(Duration.ofSeconds(3));
        String update = "{q: {k: " + from + "}, u: {$set: {k: " + to + "}}}";
        overlap(reader, () -> run("d", "{update: 'c', updates: [" + update + "], " + SESSION + "}"), ddl);
        assertThat(count("c", "{}")).isZero();
    }

    static List<Arguments> removals() {
        List<Arguments> cases = new ArrayList<>();
        for (int key : List.of(0, 101)) {
            for (boolean reader : List.of(false, true)) {
                for (String primary : List.of("shard0", "shard1")) {
                    cases.add(Arguments.of(key, 101 - key, "d", "{drop: 'c'}", reader, primary));
                    cases.add(Arguments.of(key, 101 - key, "d", "{dropDatabase: 1}", reader, primary));
                    cases.add(Arguments.of(
                            key, 101 - key, "admin", "{renameCollection: 'd.c', to: 'd.e'}", reader, primary));
                }
            }
        }
        return cases;
    }

    /** Starts two operations a second apart. They time out before an expiring transaction could end a deadlock. */
    private void overlap(boolean reader, Runnable first, Runnable second) {
        patience = Duration.ofSeconds(30);
        World.together(List.of(
                first,
                () -> {
                    scheduler.pause(Duration.ofSeconds(1).toNanos());
                    second.run();
                },
                () -> {
                    if (reader) {
                        scheduler.pause(Duration.ofMillis(1_500).toNanos());
                        count("c", "{}"); // Starts a refresh ahead of the transaction's.
                    }
                }));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "d {find: 'plain'}",
                "d {insert: 'new', documents: [{}]}",
                "absent {find: 'c'}",
                "absent {insert: 'c', documents: [{}]}",
                "admin {listDatabases: 1}"
            })
    @Tag("long")
    void concurrentRequestsShareMetadataRefreshes(String request) throws Exception {
        simulate(() -> {
            insert("plain", 1, "");
            Client stale = client;
            client = world.client();
            run("admin", "{shardCollection: 'd.plain', key: {_id: 1}}");
            client = stale;
            AtomicInteger refreshes = new AtomicInteger();
            network.observe(frame -> {
                String text = new String(frame, StandardCharsets.ISO_8859_1);
                if (text.contains(GetRoutingRequest.NAME) || text.contains(GetShardsRequest.NAME)) {
                    refreshes.incrementAndGet();
                    scheduler.pause(Duration.ofMillis(150).toNanos());
                }
            });
            String[] parts = request.split(" ", 2);
            World.together(Collections.nCopies(100, () -> run(parts[0], parts[1])));
            assertThat(refreshes.get()).isBetween(1, 20);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"{find: 'c'}", "{find: 'absent'}", "{insert: 'new', documents: [{}]}"})
    @Tag("long")
    void shortDeadlinesDoNotPreventMetadataRefreshes(String request) throws Exception {
        simulate(() -> {
            network.slowReplies(world.configAddress(), Duration.ofMillis(150));
            patience = Duration.ofMillis(100);
            for (int attempt = 0; attempt < 40; attempt++) {
                try {
                    var _ = client.once("d", BsonDocument.parse(request), patience.toMillis());
                } catch (CommandException error) {
                    assertThat(error.code()).isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED);
                }
            }
            run("d", request);
        });
    }

    @Test
    @Tag("long")
    void bucketReadIgnoresARefreshFromBeforeAMove() throws Exception {
        simulate(() -> {
            run("d", "{create: 'plain', timeseries: {timeField: 't'}}");
            run("d", "{insert: 'plain', documents: [{t: new Date(0)}]}");
            repeatDuringItsRefresh(
                    () -> assertThat(count("system.buckets.plain", "{}")).isEqualTo(1), MOVE_COLLECTION);
        });
    }

    /** Runs a request after a DDL operation on another router, while an earlier refresh still awaits its reply. */
    private void repeatDuringItsRefresh(Runnable request, String ddl) {
        request.run();
        Client other = world.client();
        World.together(List.of(
                () -> {
                    network.slowReplies(world.configAddress(), Duration.ofSeconds(4));
                    try {
                        run("d", "{count: 'system.buckets.plain'}");
                    } catch (CommandException overlapsTheDdl) { // Only its refresh matters.
                    }
                },
                () -> {
                    scheduler.pause(Duration.ofMillis(20).toNanos());
                    network.slowReplies(world.configAddress(), Duration.ZERO);
                    var _ = other.once("admin", BsonDocument.parse(ddl), patience.toMillis());
                    request.run();
                }));
    }

    @Test
    @Tag("long")
    void manyRoutersRegisterWithDistantConfigServers() throws Exception {
        simulate(() -> {
            world.slowConfigWrites(Duration.ofMillis(150));
            for (int i = 0; i < 100; i++) {
                client = world.addRouter();
            }
            scheduler.pause(Duration.ofSeconds(15).toNanos());
            run("admin", "{getClusterParameter: '*'}");
            assertThat(run("config", "{count: 'mongos'}").getNumber("n").intValue())
                    .isEqualTo(world.routers().size());
        });
    }

    @Test
    void addressReportOutlastsManySilentFormerMembers() throws Exception {
        scheduler.run(() -> {
            AtomicInteger probed = new AtomicInteger();
            ReplicaSetProbe probe = new ReplicaSetProbe((host, deadline) -> {
                probed.incrementAndGet();
                scheduler.pause(deadline.nanosLeft());
                throw ErrorCode.HOST_UNREACHABLE.because("%s is silent", host);
            });
            Operation report = Operation.ofProcess("addShard", "admin", Deadline.in(scheduler, 10_000));
            probe.checkAbandoned("east", List.of("a", "b", "c", "d", "e", "f", "g"), List.of("a"), report);
            assertThat(probed).hasValue(6);
        });
    }

    @Test
    @Tag("long")
    void shardingWaitsForASlowIndexBuild() throws Exception {
        simulate(() -> {
            insert("plain", 10_000, "");
            world.slowLargeWrites(0, Duration.ofSeconds(70));
            run("admin", "{setShardKey: 'd.plain', key: {country: 1, _id: 1}, default: {country: 'ZZ'}}");
            assertThat(run("d", "{collStats: 'plain'}").toJson()).contains("placement_");
        });
    }

    @Test
    @Tag("long")
    void reshardingWaitsForSlowBatches() throws Exception {
        simulate(() -> {
            insert("c", 10, LARGE);
            network.slowLargeReplies(Duration.ofSeconds(40));
            world.slowLargeWrites(1, Duration.ofSeconds(40));
            run("admin", "{reshardCollection: 'd.c', key: {_id: 'hashed'}, numInitialChunks: 2}");
            assertThat(count("c", "{}")).isEqualTo(10);
        });
    }

    @ParameterizedTest
    @CsvSource({"200, 0", "0, 200"})
    @Tag("long")
    void migrationWaitsForSlowBatches(int transferSeconds, int commitSeconds) throws Exception {
        simulate(() -> {
            insert("c", 3, LARGE);
            patience = Duration.ofHours(1);
            network.slowLargeReplies(Duration.ofSeconds(transferSeconds));
            world.slowLargeWrites(1, Duration.ofSeconds(commitSeconds));
            run("admin", "{moveChunk: 'd.c', find: {k: 0}, to: 'shard1'}");
            assertThat(count("c", "{}")).isEqualTo(3);
        });
    }

    @Test
    @Tag("long")
    void migrationWaitsForASlowFirstBatchOfSessions() throws Exception {
        simulate(() -> {
            insert("c", 1, LARGE);
            run("d", "{findAndModify: 'c', query: {k: 0}, remove: true, " + SESSION + "}");
            network.slowLargeReplies(Duration.ofSeconds(200));
            run("admin", "{moveChunk: 'd.c', find: {k: 0}, to: 'shard1'}");
        });
    }

    @Test
    @Tag("long")
    void changeStreamWaitsForASlowBatch() throws Exception {
        simulate(() -> {
            long cursor = run("d", "{aggregate: 'c', pipeline: [{$changeStream: {}}], cursor: {}}")
                    .getDocument("cursor")
                    .getInt64("id")
                    .getValue();
            network.slowLargeReplies(Duration.ofSeconds(40));
            insert("c", 1, LARGE);
            assertThat(run("d", "{getMore: NumberLong('" + cursor + "'), collection: 'c', maxTimeMS: 200000}")
                            .getDocument("cursor")
                            .getArray("nextBatch"))
                    .hasSize(1);
        });
    }

    @Test
    @Tag("long")
    void indexBuildTakesOverAnHour() throws Exception {
        simulate(() -> {
            insert("c", 100, "x".repeat(900));
            patience = Duration.ofHours(2);
            world.slowLargeWrites(0, OVER_AN_HOUR);
            run("d", "{createIndexes: 'c', indexes: [{key: {k: 1, text: 1}, name: 'slow'}]}");
            assertThat(Duration.ofNanos(scheduler.nanos())).isGreaterThan(OVER_AN_HOUR);
        });
    }

    @Test
    @Tag("long")
    void movePrimaryTakesOverAnHour() throws Exception {
        simulate(() -> {
            insert("plain", 600, LARGE);
            patience = Duration.ofHours(3);
            network.slowLargeReplies(Duration.ofSeconds(14));
            run("admin", "{movePrimary: 'd', to: 'shard1'}");
            assertThat(Duration.ofNanos(scheduler.nanos())).isGreaterThan(OVER_AN_HOUR);
            assertThat(count("plain", "{}")).isEqualTo(600);
        });
    }

    @Test
    @Tag("long")
    void ddlReportsAnUnavailableShard() throws Exception {
        simulate(() -> {
            patience = Duration.ofHours(2);
            World.together(List.of(
                    () -> world.stepDown(1, OVER_AN_HOUR),
                    () -> assertThatThrownBy(() -> run("d", "{drop: 'c'}"))
                            .hasMessageContainingAll("shard1", "continues in the background")));
        });
    }

    @Test
    @Tag("long")
    void migrationFailsIfTheRecipientCannotReachTheDonor() throws Exception {
        simulate(() -> {
            insert("c", 10, "");
            String move = "{moveChunk: 'd.c', find: {k: 0}, to: 'shard1'}";
            network.drop(frame -> new String(frame, StandardCharsets.ISO_8859_1).contains(MoveSessionsRequest.NAME));
            assertThatThrownBy(() -> run("admin", move)).hasMessageContainingAll("shard1", "Check that it can reach");
            network.drop(_ -> false);
            run("admin", move);
            world.settle();
            assertThat(count("c", "{}")).isEqualTo(10);
        });
    }

    @Test
    @Tag("long")
    void reshardingCatchesUpWithMoreThanOneBatchOfWritesPerCommit() throws Exception {
        simulate(() -> {
            insert("plain", 20, LARGE);
            world.slowLargeWrites(1, Duration.ofSeconds(1));
            int rounds = moveUnderWrites(MOVE_COLLECTION, () -> increment("plain"));
            assertThat(count("plain", "{n: " + rounds + "}")).isEqualTo(20);
        });
    }

    @Test
    @Tag("long")
    void reshardingCatchesUpWithAFrequentlyUpdatedDocument() throws Exception {
        simulate(() -> {
            insert("plain", 1, "x".repeat(500_000));
            world.slowLargeWrites(1, Duration.ofSeconds(3));
            int rounds = moveUnderWrites(MOVE_COLLECTION, () -> {
                increment("plain");
                increment("plain");
            });
            assertThat(count("plain", "{n: " + 2 * rounds + "}")).isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    void migrationFinishesAlthoughWritesOutpaceTheRecipient() throws Exception {
        simulate(() -> {
            for (int i = 0; i < 3; i++) {
                insert("c", 100, "x".repeat(4_000));
            }
            world.slowLargeWrites(1, Duration.ofSeconds(2));
            int rounds = moveUnderWrites("{moveChunk: 'd.c', find: {k: 0}, to: 'shard1'}", () -> {
                increment("c");
                scheduler.pause(Duration.ofMillis(700).toNanos());
            });
            assertThat(count("c", "{n: " + rounds + "}")).isEqualTo(300);
        });
    }

    @Test
    @Tag("long")
    void reshardingAppliesTheLastWritesOfAllDonorsAtOnce() throws Exception {
        shards = 12;
        simulate(() -> {
            run("admin", "{shardCollection: 'd.spread', key: {k: 'hashed'}}");
            insert("spread", 100, LARGE);
            world.slowLargeWrites(1, Duration.ofMillis(900));
            int rounds =
                    moveUnderWrites("{unshardCollection: 'd.spread', toShard: 'shard1'}", () -> increment("spread"));
            assertThat(count("spread", "{n: " + rounds + "}")).isEqualTo(100);
        });
    }

    @Test
    @Tag("long")
    void reshardingFindsAnIdThatTwoDonorsSendAtOnce() throws Exception {
        shards = 3;
        simulate(() -> {
            run("admin", "{shardCollection: 'd.c', key: {k: 1}, uniqueIds: false}");
            world.slowLargeWrites(2, Duration.ofSeconds(3));
            AtomicBoolean inserted = new AtomicBoolean();
            network.observe(frame -> {
                if (new String(frame, StandardCharsets.ISO_8859_1).contains(VerifyRequest.NAME)
                        && !inserted.getAndSet(true)) {
                    run(
                            "d",
                            "{insert: 'c', documents: [{_id: 1, k: 1, text: 'LARGE'}, {_id: 1, k: 101, text: 'LARGE'}]}"
                                    .replace("LARGE", LARGE));
                }
            });
            assertThatThrownBy(() -> run("admin", "{unshardCollection: 'd.c', toShard: 'shard2'}"))
                    .hasMessageContaining("same _id");
        });
    }

    @Test
    @Tag("long")
    void migrationThrottlesWritersOfLargeDocuments() throws Exception {
        simulate(() -> {
            insert("c", 20, LARGE);
            network.slowLargeReplies(Duration.ofSeconds(3));
            int rounds =
                    moveUnderWrites("{moveChunk: 'd.c', find: {k: 0}, to: 'shard1'}", () -> insert("c", 10, LARGE));
            assertThat(count("c", "{}")).isEqualTo(20 + 10 * rounds);
        });
    }

    @Test
    @Tag("long")
    void reshardingFailsIfItsLagKeepsGrowing() throws Exception {
        simulate(() -> {
            insert("plain", 20, LARGE);
            patience = Duration.ofHours(6);
            world.slowLargeWrites(1, Duration.ofMinutes(3));
            assertThatThrownBy(() -> moveUnderWrites(MOVE_COLLECTION, () -> {
                        insert("plain", 10, LARGE);
                        scheduler.pause(Duration.ofSeconds(80).toNanos());
                    }))
                    .hasStackTraceContaining("faster than shard 'shard1'");
            assertThat(count("plain", "{k: 19}")).isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    void globalIndexIsBuiltAndMaintainedOnAHotDocument() throws Exception {
        simulate(() -> {
            int updates = whileDocumentIsHot(() -> {
                run("d", "{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u', global: true}]}");
                run("d", "{update: 'c', updates: [{q: {}, u: {$inc: {u: 1}}, multi: true}]}");
                run("d", "{update: 'c', updates: [{q: {k: 1}, u: {$inc: {u: 1}}}]}");
            });
            assertThat(count("c", "{u: 1}")).isEqualTo(2);
            assertThat(count("c", "{u: 2, n: " + updates + "}")).isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    void findAndModifyOfAGlobalIndexReturnsALargeDocument() throws Exception {
        simulate(() -> {
            insert("c", 1, "x".repeat(4_000_000));
            run("d", "{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u', global: true}]}");
            network.slowLargeReplies(Duration.ofSeconds(160));
            run("d", "{findAndModify: 'c', query: {k: 0}, update: {$inc: {u: 1}}}");
            assertThat(count("c", "{u: 1}")).isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    void aLargeDocumentMovesWhileAThirdShardHoldsItsIndexEntries() throws Exception {
        shards = 3;
        simulate(() -> {
            insert("c", 1, "x".repeat(4_000_000));
            run("d", "{update: 'c', updates: [{q: {k: 0}, u: {$set: {a: 1, b: 2, c: 3, d: 4, e: 5, f: 6}}}]}");
            for (String field : List.of("a", "b", "c", "d", "e", "f")) {
                run(
                        "d",
                        "{createIndexes: 'c', indexes: [{key: {" + field + ": 1}, name: '" + field
                                + "', global: true}]}");
            }
            network.slowLargeReplies(Duration.ofSeconds(8));
            network.observe(frame -> {
                if (frame.length > 4_000_000) {
                    scheduler.pause(Duration.ofSeconds(8).toNanos());
                }
            });
            run("d", "{update: 'c', updates: [{q: {k: 0}, u: {$set: {k: 101}}}], " + SESSION + "}");
            assertThat(count("c", "{k: 101, a: 1}")).isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    void shardKeyUpdateMovesAHotDocument() throws Exception {
        simulate(() -> {
            int updates = whileDocumentIsHot(
                    () -> run("d", "{update: 'c', updates: [{q: {k: 1}, u: {$set: {k: 101}}}], " + SESSION + "}"));
            assertThat(count("c", "{k: 101, n: " + updates + "}")).isEqualTo(1);
        });
    }

    @Test
    @Tag("long")
    void indexedMultiUpdatesThatReachShardsInOppositeOrdersDoNotDeadlock() throws Exception {
        simulate(() -> {
            run("d", "{insert: 'c', documents: [{k: 1}, {k: 101}]}");
            run("d", "{createIndexes: 'c', indexes: [{key: {u: 1}, name: 'u', global: true}]}");
            AtomicInteger starts = new AtomicInteger();
            network.observe(frame -> {
                if (new String(frame, StandardCharsets.ISO_8859_1).contains("startTransaction")
                        && starts.incrementAndGet() == 2) {
                    scheduler.pause(Duration.ofMillis(500).toNanos());
                }
            });
            patience = Duration.ofSeconds(5); // A deadlock would last until a participant expires.
            List<Runnable> writers = new ArrayList<>();
            for (int shard : List.of(0, 1)) {
                world.slowLargeWrites(shard, Duration.ofSeconds(1));
                writers.add(() -> run(
                        "d",
                        "{update: 'c', updates: [{q: {k: " + (1 + 100 * shard) + "}, u: {$set: {text: '" + LARGE
                                + "'}}}]}"));
                writers.add(() -> {
                    scheduler.pause(Duration.ofMillis(100L + 200L * shard).toNanos());
                    world.slowLargeWrites(shard, Duration.ZERO);
                    client = world.client(); // Each update uses another router.
                    run("d", "{update: 'c', updates: [{q: {}, u: {$inc: {u: 1}}, multi: true}]}");
                });
            }
            World.together(writers);
            assertThat(count("c", "{u: 2}")).isEqualTo(2);
        });
    }

    /** Keeps the second of three documents locked by slow updates, which increment {@code n}. Returns how many matched. */
    private int whileDocumentIsHot(Runnable action) {
        insert("c", 3, "");
        patience = Duration.ofMinutes(2);
        world.slowLargeWrites(0, Duration.ofMillis(500));
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger sent = new AtomicInteger();
        AtomicInteger matched = new AtomicInteger();
        Runnable writer = () -> {
            while (!done.get()) {
                String text =
                        Character.toString('a' + sent.incrementAndGet() % 26).repeat(LARGE.length());
                BsonDocument reply = run(
                        "d",
                        "{update: 'c', updates: [{q: {k: 1}, u: {$inc: {n: 1}, $set: {text: '" + text
                                + "'}}, multi: true}]}");
                matched.addAndGet(reply.getNumber("n").intValue());
                scheduler.pause(Duration.ofMillis(10).toNanos());
            }
        };
        World.together(List.of(writer, writer, () -> {
            try {
                scheduler.pause(Duration.ofSeconds(1).toNanos());
                action.run();
            } finally {
                done.set(true);
            }
        }));
        return matched.get();
    }

    private void increment(String collection) {
        run("d", "{update: '" + collection + "', updates: [{q: {k: {$lt: 100}}, u: {$inc: {n: 1}}, multi: true}]}");
    }

    /** Repeats the writes, a second apart, until the command has finished. Returns how often they ran. */
    private int moveUnderWrites(String command, Runnable writes) {
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger rounds = new AtomicInteger();
        World.together(List.of(
                () -> {
                    while (!done.get()) {
                        writes.run();
                        rounds.incrementAndGet();
                        scheduler.pause(Duration.ofSeconds(1).toNanos());
                    }
                },
                () -> {
                    try {
                        run("admin", command);
                    } finally {
                        done.set(true);
                    }
                }));
        return rounds.get();
    }

    /** Runs a scenario in which shard0 owns the keys of {@code d.c} below 100, and shard1 the others. */
    private void simulate(Runnable scenario) throws Exception {
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World started = new World(
                        scheduler, new Random(SEED), network, folder.path(), resources, Mutant.NONE, shards)) {
                    world = started;
                    client = world.client();
                    run("admin", "{enableSharding: 'd', primaryShard: 'shard0'}");
                    run("admin", "{shardCollection: 'd.c', key: {k: 1}}");
                    run("admin", "{split: 'd.c', middle: {k: 100}}");
                    run("admin", "{moveChunk: 'd.c', find: {k: 100}, to: 'shard1'}");
                    scenario.run();
                }
            });
        }
    }

    private BsonDocument run(String database, String command) {
        BsonDocument reply = client.once(database, BsonDocument.parse(command), patience.toMillis());
        assertThat(reply).doesNotContainKey("writeErrors");
        return reply;
    }

    private void insert(String collection, int count, String text) {
        BsonArray batch = new BsonArray();
        for (int key = 0; key < count; key++) {
            batch.add(new BsonDocument("k", new BsonInt32(key)).append("text", new BsonString(text)));
            if (batch.size() == 100 || key == count - 1) {
                var _ = client.once(
                        "d",
                        new BsonDocument("insert", new BsonString(collection)).append("documents", batch),
                        patience.toMillis());
                batch.clear();
            }
        }
    }

    private int count(String collection, String filter) {
        return run("d", "{count: '" + collection + "', query: " + filter + "}")
                .getNumber("n")
                .intValue();
    }

    private void writeInTransaction(int... keys) {
        for (int key : keys) {
            run(
                    "d",
                    "{insert: 'c', documents: [{k: " + key + ", text: '" + LARGE + "'}], autocommit: false, "
                            + (key == keys[0] ? "startTransaction: true, " : "") + SESSION + "}");
        }
    }

    private void commit() {
        run("admin", "{commitTransaction: 1, autocommit: false, " + SESSION + "}");
    }
}
