package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.WireClient.code;
import static io.ostraka.acceptance.security.WireClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends oversized, nested and repeated input to a member and a router with 512 MB heaps. Except at full size it sends a sample,
 * chosen by the seed. {@code ostraka.input.commands} selects commands by a regular expression.
 */
@Timeout(value = 4, unit = TimeUnit.HOURS)
class OversizedInputTest extends SmallServersFixture {
    private static final long SEED = TestSize.seed(1);
    private static final int SMALL = 60_000;
    private static final int LARGEST = 15_000_000;
    private static final Pattern TOO_LARGE = Pattern.compile("needs about (\\d+) bytes, but the limit is (\\d+)");

    List<String> hosts() {
        return List.of(servers.member, servers.router);
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("scaled")
    void everyFieldOfEveryCommandGetsAReply(String host) throws IOException {
        CommandFields fields = new CommandFields();
        System.out.println("Seed " + SEED);
        Random random = new Random(SEED);
        List<String> failures = new ArrayList<>();
        Set<String> commands;
        try (WireClient client = new WireClient(host, "root")) {
            commands = client.run("{listCommands: 1}").getDocument("commands").keySet();
        }
        assertThat(commands).contains("find", "hello");
        commands.removeIf(name -> !name.matches(System.getProperty("ostraka.input.commands", ".*")));
        for (String name : commands) {
            if (random.nextInt(TestSize.of(25, 10, 1)) == 0 || name.equals("find")) {
                for (String user : List.of("nobody", "reader")) {
                    try (WireClient client = new WireClient(host, user)) {
                        for (CommandFields.Target target : fields.of(name, client)) {
                            for (Distortion distortion : Distortion.values()) {
                                if (random.nextInt(TestSize.of(500, 50, 1)) == 0) {
                                    distort(
                                            client,
                                            target,
                                            distortion,
                                            user.equals("reader") && !name.equals("logout"),
                                            failures);
                                }
                            }
                        }
                    }
                }
                servers.assertServing(host);
            }
        }
        assertThat(failures).as("seed %d", SEED).isEmpty();
    }

    /** Sends a small and a large value and, if that is rejected, nearly the largest that the memory budget admits. */
    private static void distort(
            WireClient client,
            CommandFields.Target target,
            Distortion distortion,
            boolean loggedIn,
            List<String> failures) {
        // All commands share the parser of generic fields, so one command receives their large values.
        boolean shared = target.path().size() == 1
                && Fields.isGeneric(target.path().getFirst())
                && !"find".equals(target.request().firstName());
        int limit = loggedIn
                        && distortion.scales()
                        && !shared
                        && (target.permitted() || target.path().size() == 1)
                ? LARGEST
                : SMALL;
        for (int bytes : new TreeSet<>(List.of(SMALL, limit))) {
            RawDocument request = distortion.apply(target.request(), target.path(), bytes);
            String label = distortion + " " + bytes + " at " + target.path() + " of " + target.request();
            try {
                RawDocument reply = client.send(request);
                Matcher rejected = TOO_LARGE.matcher(String.valueOf(reply.get("errmsg")));
                if (rejected.find()) {
                    double fraction = 0.9 * Long.parseLong(rejected.group(2)) / Long.parseLong(rejected.group(1));
                    reply = client.send(distortion.apply(target.request(), target.path(), (int) (bytes * fraction)));
                }
                if (code(reply) == ErrorCode.INTERNAL_ERROR.number()) {
                    failures.add(label + ": " + reply.get("errmsg"));
                }
                if (reply.find("cursor") != null) {
                    close(client, reply.find("cursor").document());
                }
            } catch (UncheckedIOException closed) {
                throw new AssertionError("No reply to " + label + ", after " + failures, closed);
            }
        }
    }

    private static void close(WireClient client, RawDocument cursor) {
        String[] namespace = cursor.find("ns").string().split("\\.", 2);
        client.send(new BsonDocument("killCursors", new BsonString(namespace[1]))
                .append("cursors", new BsonArray(List.of(cursor.get("id"))))
                .append("$db", new BsonString(namespace[0])));
    }

    @ParameterizedTest
    @MethodSource("hosts")
    void sessionsNeedALoginAndAValidId(String host) throws IOException {
        BsonDocument id = new BsonDocument("id", new BsonBinary(new UUID(7, 7)));
        try (WireClient nobody = new WireClient(host, "nobody");
                WireClient root = new WireClient(host, "root")) {
            assertThat(code(nobody.send(command("{ping: 1}").append("lsid", id))))
                    .isZero();
            assertThat(root.run(
                                    "{aggregate: 1, pipeline: [{$listLocalSessions: {allUsers: true}}, {$replaceWith: '$_id'}, {$match: "
                                            + id.toJson() + "}], cursor: {}}")
                            .getDocument("cursor")
                            .getArray("firstBatch"))
                    .isEmpty();
            assertThat(code(nobody.send(command("{ping: 1}")
                            .append("lsid", id.append("pad", new BsonString("x".repeat(SMALL)))))))
                    .isEqualTo(40415);
            assertThat(code(root.send(Distortion.BINARY.apply(
                            RawDocument.of(command("{refreshSessions: [{id: 1}]}")),
                            List.of("refreshSessions", "0", "id"),
                            8 << 20))))
                    .isEqualTo(14);
            nobody.run("{hello: 1, client: {application: {name: 'padded'}, pad: '" + "y".repeat(SMALL) + "'}}");
            assertThat(root.run("{getLog: 'global', $db: 'admin'}").toJson())
                    .contains("padded")
                    .doesNotContain("yyyy");
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void idleCursorsEndAtTheBudget(String host) throws IOException {
        String range = "{$range: [0, 5000]}";
        List<String> requests = List.of(
                "{find: 'c', batchSize: 0, comment: '" + "x".repeat(SMALL) + "'}",
                "{find: 'c', batchSize: 0, let: {v: " + range + "}, projection: {v: '$$v'}}",
                "{find: 'c', batchSize: 1}",
                "{find: 'c', batchSize: 1, filter: {a: {$in: "
                        + IntStream.range(0, 3_000).boxed().toList() + "}}}",
                "{find: 'c', batchSize: 1, filter: {$or: [" + "{a: 1}, ".repeat(300) + "]}}",
                "{find: 'c', batchSize: 0, filter: {s: /(?:ab?){500}/}}",
                "{aggregate: 'c', pipeline: [{$set: {r: " + range
                        + "}}, {$sort: {n: 1}}, {$unset: 'r'}], cursor: {batchSize: 1}}",
                "{aggregate: 'c', pipeline: [{$set: {r: " + range + "}}, {$unionWith: 'c'}], cursor: {batchSize: 0}}",
                "{aggregate: 'c', pipeline: [{$changeStream: {}}], cursor: {}, comment: '" + "x".repeat(10_000) + "'}");
        for (String json : requests.subList(0, TestSize.of(1, requests.size()))) {
            try (WireClient reader = new WireClient(host, "reader");
                    WireClient root = new WireClient(host, "root")) {
                RawDocument request = RawDocument.of(command(json));
                List<RawDocument> cursors = new ArrayList<>();
                RawDocument reply = reader.send(request);
                for (; code(reply) == 0; reply = reader.send(request)) {
                    RawDocument cursor = reply.find("cursor").document();
                    assertThat(cursor.find("id").int64()).isNotZero();
                    cursors.add(new RawBuilder()
                            .element(cursor.find("id"))
                            .element(cursor.find("ns"))
                            .build());
                }
                assertThat(code(reply)).as("%s", reply).isEqualTo(EXCEEDED_MEMORY_LIMIT);
                servers.assertServing(host);
                cursors.forEach(cursor -> close(root, cursor));
                Awaiting.await(() -> code(reader.send(request)) == 0);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void storedDefinitionsAreLimited(String host) throws IOException {
        try (WireClient root = new WireClient(host, "root");
                WireClient router = new WireClient(servers.router, "root")) {
            // A shard rejects a direct client that would create a database.
            router.run("{enableSharding: 'large', $db: 'admin'}");
            String filter = "{a: '" + "x".repeat(2_000_000) + "'}";
            List<Integer> codes = IntStream.range(0, 50)
                    .mapToObj(i ->
                            code(root.send(command("{create: 'v" + i + "', validator: " + filter + ", $db: 'large'}"))))
                    .toList();
            assertThat(codes.subList(0, 30)).containsOnly(0);
            assertThat(codes).endsWith(EXCEEDED_MEMORY_LIMIT);
            root.run("{collMod: 'v0', validationLevel: 'moderate', $db: 'large'}");
            assertThat(code(root.send(command("{collMod: 'c', validator: " + filter + "}"))))
                    .isEqualTo(EXCEEDED_MEMORY_LIMIT);
            assertThat(code(root.send(
                            command("{createIndexes: 'c', indexes: [{key: {z: 1}, name: 'z', partialFilterExpression: "
                                    + filter + "}]}"))))
                    .isEqualTo(EXCEEDED_MEMORY_LIMIT);
            root.run("{create: 'plain', $db: 'large'}");
            router.run("{dropDatabase: 1, $db: 'large'}");
        }
        servers.assertServing(host);
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void aLargeStoredDocumentCanBeMergedAndJoined(String host) throws IOException {
        try (WireClient root = new WireClient(host, "root")) {
            String points =
                    "{$limit: 1}, {$project: {b: 1, p: {$map: {input: {$range: [0, 100000]}, in: {x: '$$this', y: 1, z: 1}}}}}";
            root.run("{aggregate: 'c', pipeline: [" + points + ", {$merge: 'points'}], cursor: {}}");
            String join =
                    "{$lookup: {from: 'c', let: {r: '$$ROOT'}, pipeline: [{$match: {$expr: {$eq: ['$b', '$$r.b']}}}], as: 'j'}}";
            assertThat(root.run("{aggregate: 'points', pipeline: [" + join
                                    + ", {$project: {_id: 0, p: {$size: '$p'}, j: {$size: '$j'}}}], cursor: {}}")
                            .getDocument("cursor")
                            .getArray("firstBatch"))
                    .containsExactly(BsonDocument.parse("{p: 100000, j: 1}"));
            root.run("{drop: 'points'}");
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void aLargeArrayOfDocumentsCanBeAnOperand(String host) throws IOException {
        String points = points(100_000);
        try (WireClient root = new WireClient(host, "root")) {
            root.run("{insert: 'operands', documents: [{_id: 1}]}");
            assertThat(root.run(
                            "{update: 'operands', updates: [{q: {}, u: [{$set: {p: {$literal: " + points + "}}}]}]}"))
                    .containsEntry("nModified", new BsonInt32(1));
            assertThat(root.run("{update: 'operands', updates: [{q: {}, u: [{$set: {p: " + points + "}}]}]}"))
                    .containsEntry("n", new BsonInt32(1));
            for (String stage : List.of(
                    "{$replaceWith: {$mergeObjects: ['$$ROOT', '$$new']}}",
                    "{$set: {n: {$size: '$$new.p'}, p: {$cond: [{$isArray: '$$new.p'}, '$$new.p', '$p']}}}")) {
                root.run("{aggregate: 'operands', pipeline: [{$merge: {into: 'operands', whenMatched: [" + stage
                        + "]}}], cursor: {}}");
            }
            for (String source : List.of(
                    "1, pipeline: [{$documents: " + points + "}, {$count: 'n'}]",
                    "'operands', pipeline: [{$match: {_id: 0}}, {$unionWith: {pipeline: [{$documents: " + points
                            + "}]}}, {$count: 'n'}]",
                    "'operands', pipeline: [{$lookup: {from: 'c', localField: 'p', foreignField: 'k', as: 'j'}},"
                            + " {$match: {j: []}}, {$project: {_id: 0, n: 1}}]")) {
                assertThat(root.run("{aggregate: " + source + ", cursor: {}}")
                                .getDocument("cursor")
                                .getArray("firstBatch"))
                        .containsExactly(BsonDocument.parse("{n: 100000}"));
            }
            root.run("{drop: 'operands'}");
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void decodingALargeStoredArrayStaysWithinTheHeap(String host) throws Exception {
        try (WireClient root = new WireClient(host, "root");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            root.run("{insert: 'wide', documents: [{_id: 1, p: " + points(250_000) + "}]}");
            for (String stage : List.of(
                    "{$lookup: {from: 'c', localField: 'p', foreignField: 'k', as: 'j'}}",
                    "{$graphLookup: {from: 'wide', startWith: 1, connectFromField: 'p', connectToField: '_id', as: 'j'}}",
                    "{$match: {p: {$geoWithin: {$centerSphere: [[0, 0], 1]}}}}",
                    "{$match: {$jsonSchema: {properties: {p: {enum: [1]}}}}}",
                    "{$merge: {into: 'wide', whenMatched: 'keepExisting'}}")) {
                Callable<RawDocument> send = () -> {
                    try (WireClient client = new WireClient(host, "root")) {
                        return client.send(command("{aggregate: 'wide', pipeline: [" + stage + "], cursor: {}}"));
                    }
                };
                for (Future<RawDocument> reply : threads.invokeAll(Collections.nCopies(6, send))) {
                    String error = String.valueOf(reply.get().get("errmsg"));
                    assertThat(code(reply.get())).as("%s: %s", stage, error).isIn(0, EXCEEDED_MEMORY_LIMIT);
                    assertThat(error).as(stage).doesNotContain("ran out of heap");
                }
            }
            root.run("{drop: 'wide'}");
        }
        servers.assertServing(host);
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void concurrentRequestsWaitToDecodeALargeArray(String host) throws Exception {
        try (WireClient root = new WireClient(host, "root");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            root.run("{insert: 'queued', documents: [{_id: 1, g: {p: " + points(100_000) + "}}]}");
            for (String stages : List.of(
                    "{$sort: {g: 1}}, {$project: {_id: 1}}",
                    "{$project: {n: {$size: {$reverseArray: '$g.p'}}}}",
                    "{$merge: 'queued'}")) {
                Callable<RawDocument> send = () -> {
                    try (WireClient client = new WireClient(host, "root")) {
                        return client.send(command("{aggregate: 'queued', pipeline: [" + stages + "], cursor: {}"
                                + (stages.contains("$sort") ? ", collation: {locale: 'en'}}" : "}")));
                    }
                };
                assertAllSucceed(stages, threads.invokeAll(Collections.nCopies(6, send)));
            }
            root.run("{drop: 'queued'}");
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void waitingScansKeepNoRejectedDocuments(String host) throws Exception {
        try (WireClient root = new WireClient(host, "root");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 3; i++) {
                root.run("{insert: 'rejected', documents: [{a: 1, s: '" + "x".repeat(LARGEST) + "'}]}");
            }
            BsonDocument snapshot = BsonDocument.parse("{level: 'snapshot'}")
                    .append("atClusterTime", root.run("{count: 'rejected'}").get("operationTime"));
            root.run("{update: 'rejected', updates: [{q: {}, u: {$inc: {a: 1}}, multi: true}]}");
            int clients = 60;
            CyclicBarrier connected = new CyclicBarrier(clients);
            for (BsonDocument concern : List.of(new BsonDocument(), snapshot)) {
                Callable<RawDocument> send = () -> {
                    try (WireClient client = new WireClient(host, "root")) {
                        connected.await(2, TimeUnit.MINUTES);
                        return client.send(
                                command("{find: 'rejected', filter: {a: 0}}").append("readConcern", concern));
                    }
                };
                assertAllSucceed(concern, threads.invokeAll(Collections.nCopies(clients, send)));
            }
            root.run("{drop: 'rejected'}");
        }
    }

    private static void assertAllSucceed(Object description, List<Future<RawDocument>> replies) throws Exception {
        for (Future<RawDocument> reply : replies) {
            assertThat(code(reply.get())).as("%s: %s", description, reply.get()).isZero();
        }
    }

    private static List<Future<BsonDocument>> startWriters(
            ExecutorService threads, String host, int count, String command) {
        Callable<BsonDocument> write = () -> {
            try (WireClient client = new WireClient(host, "root")) {
                return client.run(command);
            }
        };
        return IntStream.range(0, count).mapToObj(_ -> threads.submit(write)).toList();
    }

    private static int waitingFor(String share, WireClient client) {
        return client.run("{serverStatus: 1}")
                .getDocument("memoryBudget")
                .getDocument(share)
                .getNumber("waiting")
                .intValue();
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void aTransactionBypassesTheRequestsThatWaitForIt(String host) throws Exception {
        String update = "{update: 'held', updates: [{q: {_id: 1}, u: {$inc: {n: 1}, $set: {s: '" + "x".repeat(2 << 20)
                + "'}}}]";
        String transaction = ", lsid: {id: UUID('" + new UUID(9, host.hashCode())
                + "')}, txnNumber: NumberLong(1), autocommit: false}";
        try (WireClient root = new WireClient(host, "root");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            root.run("{insert: 'held', documents: [{_id: 1}]}");
            root.run(update + ", startTransaction: true" + transaction);
            List<Future<BsonDocument>> writes = startWriters(threads, host, 40, update + "}");
            Awaiting.await(() -> waitingFor("clientRequests", root) + waitingFor("documents", root) > 20);
            root.run(update + transaction);
            root.run("{commitTransaction: 1, $db: 'admin'" + transaction);
            for (Future<BsonDocument> reply : writes) {
                assertThat(reply.get()).containsEntry("nModified", new BsonInt32(1));
            }
            assertThat(root.run("{count: 'held', query: {n: 42}}")
                            .getNumber("n")
                            .intValue())
                    .isOne();
            root.run("{drop: 'held'}");
        }
    }

    @Test
    @Tag("long")
    void lockHoldersDoNotWaitForTheMemoryOfBlockedWriters() throws Exception {
        String increment = "{update: 'hot', updates: [{q: {_id: 1}, u: {$inc: {n: 1}}}]";
        String session = ", lsid: {id: UUID('" + new UUID(8, 8) + "')}, txnNumber: ";
        String transaction = session + "NumberLong(2), autocommit: false}";
        String text = "'" + "x".repeat(2 << 20) + "'";
        try (WireClient root = new WireClient(servers.member, "root");
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            root.run("{insert: 'hot', documents: [{_id: 1, s: " + text + "}, {_id: 2, s: " + text + "}]}");
            // The commit reads the session record, which now holds a large image.
            root.run("{findAndModify: 'hot', query: {_id: 2}, update: {$inc: {n: 1}}" + session + "NumberLong(1)}");
            root.run(increment + ", startTransaction: true" + transaction);
            List<Future<BsonDocument>> writes = startWriters(threads, servers.member, 30, increment + "}");
            Awaiting.await(() -> waitingFor("documents", root) > 0);
            root.run("{find: 'hot', filter: {_id: 2}" + transaction);
            // The document grows, so each writer needs more memory once it has the lock.
            root.run("{update: 'hot', updates: [{q: {_id: 1}, u: {$set: {t: " + text + "}}}]" + transaction);
            root.run("{commitTransaction: 1, $db: 'admin'" + transaction);
            for (Future<BsonDocument> reply : writes) {
                assertThat(reply.get()).containsEntry("nModified", new BsonInt32(1));
            }
            root.run("{drop: 'hot'}");
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void aBatchReportsEveryErrorAlthoughTheirDetailsDoNotFit(String host) throws IOException {
        BsonDocument document = BsonDocument.parse("{g: {p: [" + "{a: {b: {}}},".repeat(2_000) + "]}}");
        try (WireClient root = new WireClient(host, "root")) {
            root.run("{create: 'invalid', validator: {g: 1}}");
            BsonArray errors = root.send(command("{insert: 'invalid', ordered: false}")
                            .append("documents", new BsonArray(Collections.nCopies(280, document))))
                    .toBson()
                    .getArray("writeErrors");
            assertThat(errors.stream()
                            .map(error -> error.asDocument().getInt32("code").getValue()))
                    .hasSize(280)
                    .containsOnly(121);
            assertThat(errors.getFirst().asDocument().keySet()).contains("errInfo");
            assertThat(errors.getLast().asDocument().keySet()).doesNotContain("errInfo");
            root.run("{drop: 'invalid'}");
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void aBatchOfLargeStatementsIsParsedInParts(String host) throws IOException {
        String update = "[{$set: {n: {$size: [[" + "{a: {b: {}}},".repeat(4_000) + "]]}}}]";
        BsonArray stages = BsonArray.parse(update);
        BsonArray statements = new BsonArray(IntStream.range(0, 130)
                .mapToObj(i -> BsonDocument.parse("{q: {_id: " + i + "}, upsert: true}")
                        .append("u", stages))
                .toList());
        try (WireClient root = new WireClient(host, "root")) {
            RawDocument reply = root.send(command("{update: 'batch'}").append("updates", statements));
            assertThat(reply.toBson()).containsEntry("n", new BsonInt32(statements.size()));
            root.run("{drop: 'batch'}");
        }
    }

    private static String points(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{x: " + i + ", y: 1, z: 1}")
                .toList()
                .toString();
    }

    @ParameterizedTest
    @MethodSource("hosts")
    void compilingPatternsEndsAtTheTimeLimit(String host) throws IOException {
        String patterns = IntStream.range(0, 10_000)
                .mapToObj(i -> "/(?:ab?){20000}" + i + "/")
                .collect(Collectors.joining(","));
        try (WireClient reader = new WireClient(host, "reader")) {
            assertThat(code(reader.send(
                            command("{find: 'c', filter: {s: {$in: [" + patterns + "]}}, maxTimeMS: 200}"))))
                    .isEqualTo(50);
        }
        servers.assertServing(host);
    }

    /** Each request is small, but two of its parts multiply. */
    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void requestsThatMultiplyGetAReply(String host) throws Exception {
        String numbers = IntStream.range(0, 3_000).boxed().toList().toString();
        String few = IntStream.range(0, 60).boxed().toList().toString();
        String text = "'" + "x".repeat(1_000_000) + "'";
        String let = "let: {v: {$range: [0, 500000]}}";
        List<String> requests = List.of(
                "{aggregate: 'c', pipeline: [{$set: {t: " + text + "}}, {$set: {" + fields("'$t'") + "}}], cursor: {}}",
                "{aggregate: 'c', pipeline: [{$set: {t: " + text + "}}, {$group: {_id: 1, " + fields("{$first: '$t'}")
                        + "}}], cursor: {}}",
                "{aggregate: 'c', pipeline: [{$set: {t: " + text + "}}, {$setWindowFields: {output: {"
                        + fields("{$max: '$t'}") + "}}}], cursor: {}}",
                "{aggregate: 'c', pipeline: [{$set: {t: " + text
                        + "}}, {$bucketAuto: {groupBy: '$a', buckets: 1, output: {" + fields("{$max: '$t'}")
                        + "}}}], cursor: {}}",
                "{aggregate: 'c', pipeline: [{$set: {t: " + text
                        + "}}, {$lookup: {from: 'c', as: 'r', pipeline: [], let: {" + fields("'$t'")
                        + "}}}], cursor: {}}",
                "{find: 'c', filter: {b: " + text + ", a: {$in: " + numbers + "}}}",
                "{find: 'c', filter: {$or: [" + ("{b: {$in: " + few + "}, a: {$in: " + few + "}},").repeat(3_000)
                        + "]}}",
                "{find: 'c', filter: {$or: [" + "{a: 1},".repeat(10_000) + "]}, sort: {a: 1}}",
                "{find: 'c', filter: {s: /" + "\\pL".repeat(10_000) + "/}}",
                "{explain: {find: 'c', " + let + ", filter: {$or: [" + "{$expr: {$eq: ['$a', '$$v']}},".repeat(500)
                        + "]}}}",
                "{aggregate: 'c', " + let + ", pipeline: [" + "{$unionWith: 'c'},".repeat(900) + "], cursor: {}}",
                "{aggregate: 'c', let: {v: {$range: [0, 4500000]}}, pipeline: [], cursor: {}}",
                "{aggregate: 'c', pipeline: [" + "{$unionWith: {coll: 'c', pipeline: [".repeat(55) + "{$match: {s: "
                        + text + "}}" + "]}}".repeat(55) + "], cursor: {}}",
                "{aggregate: 'c', pipeline: [" + "{$lookup: {from: 'c', as: 'r', pipeline: [".repeat(10)
                        + ("]}}," + "{$set: {a: 1}},".repeat(900)).repeat(10) + "], cursor: {}}",
                "{aggregate: 'c', pipeline: [" + ("{$project: {'" + "a.".repeat(150) + "a': '$$ROOT'}},").repeat(500)
                        + "], cursor: {}}");
        for (String json : requests) {
            RawDocument request = RawDocument.of(command(json).append("maxTimeMS", new BsonInt32(10_000)));
            Callable<RawDocument> send = () -> {
                try (WireClient reader = new WireClient(host, "reader")) {
                    RawDocument reply = reader.send(request);
                    if (reply.find("cursor") != null) {
                        // An open cursor would keep tens of megabytes from later tests.
                        close(reader, reply.find("cursor").document());
                    }
                    return reply;
                }
            };
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                for (Future<RawDocument> reply : threads.invokeAll(Collections.nCopies(8, send))) {
                    assertThat(reply).as("request %d", requests.indexOf(json)).succeedsWithin(Duration.ZERO);
                    assertThat(code(reply.get()))
                            .as(
                                    "request %d: %s",
                                    requests.indexOf(json), reply.get().get("errmsg"))
                            .isNotIn(ErrorCode.INTERNAL_ERROR.number(), ErrorCode.HOST_UNREACHABLE.number());
                }
            }
            servers.assertServing(host);
        }
    }

    @ParameterizedTest
    @MethodSource("hosts")
    @Tag("long")
    void cachesStayBounded(String host) throws IOException {
        try (WireClient reader = new WireClient(host, "reader")) {
            for (int i = 0; i < 3_000; i++) {
                reader.run("{find: 'c', filter: {a: 1, b: 1, f" + i + ": '" + "x".repeat(200_000) + "'}}");
            }
            for (int i = 0; i < 120_000; i++) {
                reader.run("{find: 'missing" + i + "', lsid: {id: UUID('" + new UUID(1, i) + "')}}");
            }
        }
        servers.assertServing(host);
    }

    private static String fields(String value) {
        return IntStream.range(0, 1_000).mapToObj(i -> "f" + i + ": " + value).collect(Collectors.joining(", "));
    }
}
