package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A router's reads avoid a distant, silent or stale secondary. Only that member lacks the document that they count. */
@NullMarked
@Tag("long")
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberSelectionTest {
    private static final String WATCH = "{aggregate: 'c', pipeline: [{$changeStream: {}}], cursor: {}";
    private static final String SECONDARY = "$readPreference: {mode: 'secondary'}";

    private ClusterByHand cluster;
    private Server router;

    /** The primary comes first and the lagging secondary last. */
    private final List<Server> members = new ArrayList<>();

    @BeforeEach
    void start(@TempDir Path directory, TestInfo test) throws IOException {
        cluster = new ClusterByHand(directory, test.getDisplayName().contains("ConfigServers") ? 3 : 1);
        cluster.shard("shard0", 3);
        router = new Server("mongodb://" + cluster.router(), "d");
        run(router, "{create: 'c', writeConcern: {w: 3}}");
        for (String host : cluster.members("shard0")) {
            members.add(new Server("mongodb://" + host, "admin"));
        }
        members.sort(Comparator.comparing(member -> member.run("{hello: 1}").getBoolean("secondary")));
        members.stream().skip(1).forEach(member -> run(member, "{replSetFreeze: 600}"));
        run(members.getLast(), "{fsync: 1, lock: true}");
        run(router, "{insert: 'c', documents: [{}]}");
    }

    @AfterEach
    void stop() throws IOException {
        members.getLast().run("{fsyncUnlock: 1}");
        for (Server member : members) {
            member.close();
        }
        router.close();
        cluster.close();
    }

    @Test
    void readsAvoidAMemberOutsideTheLatencyWindow() {
        delay(members.getLast(), "hello", 500);
        Awaiting.await(() -> avoidsLaggingMember("{mode: 'nearest'}"));
        Awaiting.await(() -> avoidsLaggingMember("{mode: 'secondary'}"));
        widenLatencyWindow();
        Awaiting.await(() -> !avoidsLaggingMember("{mode: 'secondary'}"));
    }

    @Test
    void readsStopWaitingForASilentMember() {
        delay(members.getLast(), "hello", 600_000);
        delay(members.getFirst(), "find", 5_000);
        // The limit leaves no room for a probe's timeout.
        Awaiting.await(() -> router.run("{find: 'c', maxTimeMS: 6800, $readPreference: {mode: 'primaryPreferred'}}")
                .containsKey("cursor"));
    }

    @Test
    void maxStalenessAppliesWithoutAPrimary() {
        widenLatencyWindow();
        Awaiting.await(Duration.ofMinutes(3), () -> {
            run(router, "{update: 'c', updates: [{q: {}, u: {$inc: {n: 1}}}]}");
            return lastWriteMillis(members.get(1)) - lastWriteMillis(members.getLast()) > 90_000;
        });
        run(members.getFirst(), "{replSetStepDown: 600, force: true}");
        assertThat(avoidsLaggingMember("{mode: 'secondary'}")).isFalse();
        assertThat(avoidsLaggingMember("{mode: 'secondary', maxStalenessSeconds: 90}"))
                .isTrue();
    }

    @Test
    void outputStagesTakeTheTargetsDefinitionFromThePrimary() {
        run(members.getLast(), "{fsyncUnlock: 1}");
        run(router, "{shardCollection: 'd.out', key: {_id: 1}, $db: 'admin'}");
        run(router, "{unshardCollection: 'd.out', toShard: 'shard0', $db: 'admin'}");
        run(router, "{insert: 'out', documents: [{}], writeConcern: {w: 3}}");
        run(members.getLast(), "{fsync: 1, lock: true}");
        run(router, "{createIndexes: 'out', indexes: [{key: {k: 1}, name: 'k', unique: true}], commitQuorum: 1}");
        run(router, "{collMod: 'out', validator: {k: 1}}");
        preferLaggingMember();
        for (String stage : List.of("{$out: 'out'}", "{$merge: {into: 'out', on: 'k'}}")) {
            run(
                    router,
                    "{aggregate: 1, pipeline: [{$documents: [{k: 1}]}, " + stage + "], cursor: {}, " + SECONDARY + "}");
            assertThat(router.run("{listIndexes: 'out'}").toJson()).contains("unique");
            assertThat(router.run("{listCollections: 1}").toJson()).contains("validator");
        }
    }

    @Test
    void joinsKeepTheReadPreferenceAfterTheFirstBatch() {
        preferLaggingMember();
        BsonDocument opened =
                router.run("{aggregate: 1, pipeline: [{$documents: [{}]}, {$unionWith: 'c'}], cursor: {batchSize: 0}, "
                        + SECONDARY + "}");
        long id = opened.getDocument("cursor").getInt64("id").getValue();
        assertThat(router.run("{getMore: {$numberLong: '" + id + "'}, collection: '$cmd.aggregate'}")
                        .getDocument("cursor")
                        .getArray("nextBatch"))
                .hasSize(1);
    }

    @Test
    void updateLookupIsNeverOlderThanItsEvent() {
        long id = router.run(
                        "{aggregate: 'c', pipeline: [{$changeStream: {fullDocument: 'updateLookup'}}], cursor: {}}")
                .getDocument("cursor")
                .getInt64("id")
                .getValue();
        preferLaggingMember();
        run(router, "{update: 'c', updates: [{q: {}, u: {$set: {n: 1}}}]}");
        BsonDocument event = router.run(
                        "{getMore: {$numberLong: '" + id + "'}, collection: 'c', maxTimeMS: 60000, " + SECONDARY + "}")
                .getDocument("cursor")
                .getArray("nextBatch")
                .getFirst()
                .asDocument();
        assertThat(event.getDocument("fullDocument")).containsKey("n");
    }

    @Test
    void theFirstReadDoesNotWaitForADistantMember() {
        delay(members.getLast(), "hello", 600_000);
        delay(members.get(1), "find", 5_000);
        // The limit leaves no room for a probe's timeout.
        Awaiting.await(() -> {
            run(router, "{flushRouterConfig: 1, $db: 'admin'}");
            return router.run("{find: 'c', maxTimeMS: 6800, " + SECONDARY + "}").containsKey("cursor");
        });
    }

    @Test
    void theFirstNearestReadWaitsForTheRoutersLocality() throws IOException {
        run(members.getLast(), "{fsyncUnlock: 1}");
        BsonDocument config = members.getFirst().run("{replSetGetConfig: 1}").getDocument("config");
        BsonValue local = members.getLast().run("{hello: 1}").get("me");
        for (BsonValue member : config.getArray("members")) {
            if (member.asDocument().get("host").equals(local)) {
                member.asDocument().put("tags", BsonDocument.parse("{locality: 'dc2'}"));
            }
        }
        reconfigure(config);
        Awaiting.await(() -> members.getLast().run("{hello: 1}").toJson().contains("dc2"));
        run(members.getLast(), "{fsync: 1, lock: true}");
        run(router, "{insert: 'unseen', documents: [{}]}");
        delay(members.getLast(), "hello", 120);
        // Only a new router has no earlier probe. A busy machine can make one miss the local reply.
        boolean readLocally = false;
        for (int attempt = 0; attempt < 5 && !readLocally; attempt++) {
            try (Server fresh = new Server("mongodb://" + cluster.startRouterIn("dc2"), "d")) {
                readLocally = fresh.run("{count: 'unseen', $readPreference: {mode: 'nearest'}}")
                                .getNumber("n")
                                .intValue()
                        == 0;
            }
        }
        assertThat(readLocally).isTrue();
    }

    @Test
    void tagsDoNotApplyToTheConfigServers() {
        run(members.getLast(), "{fsyncUnlock: 1}");
        BsonDocument config = members.getFirst().run("{replSetGetConfig: 1}").getDocument("config");
        config.getArray("members")
                .forEach(member -> member.asDocument().put("tags", BsonDocument.parse("{dc: 'east'}")));
        reconfigure(config);
        for (String command : List.of(
                "listCollections: 1",
                "dbStats: 1",
                "listDatabases: 1, $db: 'admin'",
                "aggregate: 1, pipeline: [{$currentOp: {}}], cursor: {}, $db: 'admin'",
                "aggregate: 'c', pipeline: [{$changeStream: {}}], cursor: {}")) {
            run(router, "{" + command + ", $readPreference: {mode: 'secondary', tags: [{dc: 'east'}]}}");
        }
    }

    @Test
    void aJoinUsesTheCollationOfARecreatedCollection() {
        run(members.getLast(), "{fsyncUnlock: 1}");
        run(router, "{create: 'names', writeConcern: {w: 3}}");
        run(members.getLast(), "{fsync: 1, lock: true}");
        run(router, "{drop: 'names'}");
        createAndJoinWithCollation();
    }

    @Test
    void aJoinUsesTheCollationThatALaggingMemberLacks() {
        createAndJoinWithCollation();
    }

    private void createAndJoinWithCollation() {
        widenLatencyWindow();
        run(router, "{create: 'names', collation: {locale: 'en', strength: 2}}");
        run(router, "{insert: 'names', documents: [{_id: 'a'}]}");
        run(router, "{shardCollection: 'd.other', key: {_id: 1}, $db: 'admin'}");
        String join = "{aggregate: 'names', pipeline: [{$unionWith: {pipeline: [{$documents: [{_id: 'A'}]}]}},"
                + " {$group: {_id: '$_id'}}, {$facet: {groups: [], none: [{$skip: 9}, {$lookup: {from: 'other', pipeline: [], as: 'x'}}]}},"
                + " {$unwind: '$groups'}], cursor: {}, " + SECONDARY + "}";
        for (int turn = 0; turn < 6; turn++) {
            run(router, "{count: 'c', " + SECONDARY + "}");
            assertThat(router.run(join).getDocument("cursor").getArray("firstBatch"))
                    .hasSize(1);
        }
    }

    @Test
    void cursorsSurviveAStepDown() {
        run(members.getLast(), "{fsyncUnlock: 1}");
        String find = open(router, "{find: 'c', batchSize: 0}");
        String stream = open(router, WATCH + "}");
        run(members.get(1), "{replSetFreeze: 0}");
        Awaiting.await(() -> !members.get(1).run("{replSetStepUp: 1}").containsKey("errmsg"));
        run(router, "{insert: 'c', documents: [{}]}");
        assertThat(hasNext(find)).isTrue();
        Awaiting.await(() -> hasNext(stream));
    }

    @Test
    void tailingCursorsLeaveARemovedMember() {
        Server removed = members.getLast();
        run(removed, "{fsyncUnlock: 1}");
        BsonDocument config = members.getFirst().run("{replSetGetConfig: 1}").getDocument("config");
        BsonDocument entry = laggingMemberIn(config);
        entry.put("tags", BsonDocument.parse("{dc: 'old'}"));
        reconfigure(config);
        run(router, "{create: 'capped', capped: true, size: 4096}");
        run(router, "{insert: 'capped', documents: [{}], writeConcern: {w: 3}}");
        String routed = open(router, WATCH + ", $readPreference: {mode: 'secondary', tags: [{dc: 'old'}, {}]}}");
        String direct = open(removed, WATCH + ", $db: 'd', " + SECONDARY + "}");
        String tail = open(removed, "{find: 'capped', tailable: true, $db: 'd', " + SECONDARY + "}");
        config.getArray("members").remove(entry);
        reconfigure(config);
        Awaiting.await(() -> removed.run(direct).toJson().contains("ResumableChangeStreamError"));
        assertThat(removed.run(tail).toJson()).contains("NotPrimaryOrSecondary");
        run(router, "{insert: 'c', documents: [{}]}");
        Awaiting.await(() -> hasNext(routed));
    }

    @Test
    void aFrozenMemberThatMissedItsRemovalLearnsOfItAndCanReturn() {
        Server removed = members.getLast();
        BsonDocument config = members.getFirst().run("{replSetGetConfig: 1}").getDocument("config");
        BsonDocument entry = laggingMemberIn(config);
        config.getArray("members").remove(entry);
        reconfigure(config);
        run(removed, "{fsyncUnlock: 1}");
        Awaiting.await(() -> !removed.run("{hello: 1}").getBoolean("secondary").getValue());
        config.getArray("members").add(entry);
        reconfigure(config);
        Awaiting.await(() -> removed.run("{hello: 1}").getBoolean("secondary").getValue());
    }

    @Test
    void aWriteStopsWaitingForARemovedMember() throws IOException {
        try (Server writer = new Server("mongodb://" + cluster.router(), "d")) {
            var reply = CompletableFuture.supplyAsync(
                    () -> writer.run("{insert: 'c', documents: [{}], writeConcern: {w: 3}}"),
                    Thread::startVirtualThread);
            Awaiting.await(() -> router.run("{count: 'c'}").getNumber("n").intValue() == 2);
            BsonDocument config =
                    members.getFirst().run("{replSetGetConfig: 1}").getDocument("config");
            config.getArray("members").remove(laggingMemberIn(config));
            reconfigure(config);
            assertThat(reply.join().toJson()).contains("UnsatisfiableWriteConcern");
        }
    }

    private BsonDocument laggingMemberIn(BsonDocument config) {
        BsonValue host = members.getLast().run("{hello: 1}").get("me");
        return config.getArray("members").stream()
                .map(BsonValue::asDocument)
                .filter(member -> host.equals(member.get("host")))
                .findFirst()
                .orElseThrow();
    }

    /** Opens a cursor and returns its {@code getMore} command. */
    private static String open(Server server, String command) {
        BsonDocument cursor = server.run(command).getDocument("cursor");
        return "{getMore: {$numberLong: '" + cursor.getInt64("id").getValue() + "'}, collection: '"
                + cursor.getString("ns").getValue().substring("d.".length()) + "', $db: 'd'}";
    }

    private boolean hasNext(String getMore) {
        return !router.run(getMore).getDocument("cursor").getArray("nextBatch").isEmpty();
    }

    private void reconfigure(BsonDocument config) {
        config.put("version", new BsonInt32(config.getNumber("version").intValue() + 1));
        run(members.getFirst(), "{replSetReconfig: " + config.toJson() + "}");
    }

    /** Call it before the router's first secondary read. */
    private void preferLaggingMember() {
        delay(members.get(1), "hello", 600_000);
    }

    private boolean avoidsLaggingMember(String preference) {
        return IntStream.range(0, 12)
                .mapToObj(_ -> router.run("{count: 'c', $readPreference: " + preference + "}"))
                .allMatch(reply -> reply.getNumber("n").intValue() == 1);
    }

    private static long lastWriteMillis(Server member) {
        return member.run("{hello: 1}")
                .getDocument("lastWrite")
                .getDateTime("lastWriteDate")
                .getValue();
    }

    private static void delay(Server member, String command, int millis) {
        run(
                member,
                "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['" + command
                        + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: " + millis + "}}");
    }

    private static void run(Server server, String command) {
        assertThat(server.run(command)).doesNotContainKey("errmsg");
    }

    private void widenLatencyWindow() {
        run(router, "{setParameter: 1, localPingThresholdMs: 60000, $db: 'admin'}");
    }
}
