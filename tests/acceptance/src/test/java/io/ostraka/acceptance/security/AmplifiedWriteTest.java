package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.WireClient.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.message.Message;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends small writes whose documents, index keys or replies would not fit in a 512 MB heap. */
@Tag("long")
@Timeout(600)
class AmplifiedWriteTest extends SmallServersFixture {
    private static final int UPDATED_TOO_LARGE = 17419;
    private static final String TEXT = "x".repeat(200_000);

    @Test
    void anUpdateThatMultipliesItsInputFailsAndChangesNothing() throws IOException {
        String arrays = "{a: [" + "{},".repeat(5_000) + "], b: [" + "[],".repeat(200) + "]}";
        run("{insert: 'arrays', documents: [" + arrays + "]}");
        for (String update : List.of(
                "{$set: {'a.$[]': '" + TEXT + "'}}",
                "{$set: {'b.$[].1400000': 1}}",
                "{$push: {'a.$[].x': {$each: [" + "1,".repeat(50_000) + "]}}}")) {
            assertThat(errors(update("arrays", update))).containsExactly(UPDATED_TOO_LARGE);
        }
        assertThat(errors(update("arrays", "{$set: {'a.$[]." + TEXT + "': 1}}")))
                .containsExactly(EXCEEDED_MEMORY_LIMIT);
        assertThat(run("{count: 'arrays', query: " + arrays + "}").get("n")).isEqualTo(new BsonInt32(1));
        assertThat(update("arrays", "{$push: {'b.$[]': {$each: ['" + TEXT + "', 1], $slice: -1}}}")
                        .get("nModified"))
                .isEqualTo(new BsonInt32(1));
    }

    @Test
    void applyOpsIsChargedLikeTheCommandsThatItRuns() throws IOException {
        String fields = "{" + join(900_000, i -> "f" + i + ": 1") + "}";
        for (String entry : List.of(
                "op: 'd', o: #",
                "op: 'i', o: {_id: #}",
                "op: 'u', o: {$v: 1, $pull: {a: #}, diff: 1}",
                "op: 'u', o: {$set: #}",
                "op: 'u', o: {$v: 2, diff: {i: #}}",
                "op: 'c', o: {create: 'v', validator: #}")) {
            assertThat(code(send("{applyOps: [{ns: 'd.c', o2: {_id: 1}, " + entry.replace("#", fields)
                            + "}], $db: 'admin'}")))
                    .as(entry)
                    .isEqualTo(EXCEEDED_MEMORY_LIMIT);
        }
    }

    @Test
    void variablesAreNotCopiedForEachScope() throws IOException {
        String inner =
                "{$let: {vars: {v1: 7}, in: ".repeat(80) + "{$add: ['$$v0', '$$v1', '$$v99999']}" + "}}".repeat(80);
        String outer = "{$let: {vars: {" + join(100_000, i -> "v" + i + ": " + i) + "}, in: " + inner + "}}";
        assertThat(run("{aggregate: 1, pipeline: [{$documents: [{}]}, {$set: {r: " + outer + "}}], cursor: {}}")
                        .toBson()
                        .getDocument("cursor")
                        .getArray("firstBatch"))
                .containsExactly(BsonDocument.parse("{r: 100006}"));
    }

    @Test
    void concurrentValidationErrorsShareTheMemoryBudget() throws Exception {
        run("{create: 'detailed', validator: {$jsonSchema: {patternProperties: {'': {anyOf: ["
                + "{type: 'string'},".repeat(100) + "]}}}}}");
        String insert = "{insert: 'detailed', documents: [{" + join(1_500, i -> "f" + i + ": 1") + "}]}";
        Callable<List<Integer>> write = () -> errors(run(insert));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<List<Integer>> codes : threads.invokeAll(Collections.nCopies(100, write))) {
                assertThat(codes.get()).containsExactly(121);
            }
        }
    }

    @Test
    void aRouterDoesNotKeepTheDocumentsOfUpserts() throws IOException {
        String upserts = "{q: {}, u: [{$set: {x: '$$v'}}], upsert: true, multi: true},".repeat(600);
        run("{shardCollection: 'd.upserts', key: {k: 1}, $db: 'admin'}");
        RawDocument reply = run(
                "{update: 'upserts', ordered: false, let: {v: '" + TEXT.repeat(5) + "'}, updates: [" + upserts + "]}");
        assertThat(reply.get("n")).isEqualTo(new BsonInt32(600));
    }

    @Test
    void theReasonForABroadcastQuotesOnlyPartOfAFilter() throws IOException {
        String text = "\u0100" + String.valueOf((char) 1).repeat(15_000_000);
        assertThat(code(send("{find: 'c', filter: {$or: [{_id: 1}, {z: '" + text + "'}]}}")))
                .isZero();
    }

    @Test
    void errorsQuoteOnlyPartOfAValue() throws IOException {
        String text = "'\u0100" + String.valueOf((char) 1).repeat(15_000_000) + "'";
        String insert = "{insert: 'quoted', documents: [{_id: " + text + "}]}";
        run(insert);
        assertThat(errors(run(insert))).containsExactly(11000);
        assertThat(code(send("{dataSize: 'd.quoted', keyPattern: {" + text + ": 1}, min: {a: 1}, max: {a: 2}}")))
                .isEqualTo(2);
        assertThat(code(send(
                        "{aggregate: 1, pipeline: [{$querySettings: [{a: " + text + "}]}], cursor: {}, $db: 'admin'}")))
                .isNotIn(0, EXCEEDED_MEMORY_LIMIT);
        run("{drop: 'quoted'}");
    }

    @Test
    void unreadRepliesDoNotFillTheHeapOfARouter() throws Exception {
        run("{insert: 'unread', documents: [{_id: 1, s: '" + TEXT.repeat(75) + "'}]}");
        Message request = Message.of(
                1,
                RawDocument.of(
                        WireClient.command("{findAndModify: 'unread', query: {_id: 1}, update: {$inc: {n: 1}}}")));
        List<WireClient> clients = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 45; i++) {
                clients.add(new WireClient(servers.router, "root"));
            }
            try (WireClient observer = new WireClient(servers.member, "root")) {
                long before = updatedDocuments(observer);
                clients.forEach(client -> client.post(request));
                Awaiting.await(Duration.ofMinutes(5), () -> updatedDocuments(observer) >= before + 40);
            }
            // The server may close the slowest clients first.
            List<Callable<Integer>> readers = clients.stream()
                    .<Callable<Integer>>map(client -> () -> code(client.receive()))
                    .toList();
            assertThat(threads.invokeAll(readers))
                    .filteredOn(result -> result.state() == Future.State.SUCCESS)
                    .hasSizeGreaterThan(25)
                    .allSatisfy(result -> assertThat(result.resultNow()).isZero());
        } finally {
            clients.forEach(WireClient::close);
        }
    }

    private static long updatedDocuments(WireClient member) {
        return member.run("{serverStatus: 1}")
                .getDocument("metrics")
                .getDocument("document")
                .getNumber("updated")
                .longValue();
    }

    @Test
    void bulkWriteResultsThatFitInTheReplyNeedNoCursor() throws IOException {
        BsonDocument cursor = run("{bulkWrite: 1, nsInfo: [{ns: 'd.results'}], ops: ["
                        + "{insert: 0, document: {}},".repeat(100_000) + "], $db: 'admin'}")
                .toBson()
                .getDocument("cursor");
        assertThat(cursor.getInt64("id").getValue()).isZero();
        assertThat(cursor.getArray("firstBatch").size()).isEqualTo(100_000);
    }

    @Test
    void aBulkWriteLimitsItsUpsertedIds() throws IOException {
        String pair =
                "{update: 0, filter: {k: 1}, updateMods: [{$set: {_id: '$$v'}}], upsert: true}, {delete: 0, filter: {k: 1}},";
        assertThat(code(send("{bulkWrite: 1, nsInfo: [{ns: 'd.bulkIds'}], let: {v: '" + TEXT.repeat(5) + "'}, ops: ["
                        + pair.repeat(600) + "], $db: 'admin'}")))
                .isEqualTo(10334);
    }

    @Test
    void concurrentListingsShareTheMemoryBudget() throws Exception {
        for (int i = 0; i < 22; i++) {
            run("{create: 'v" + i + "', viewOn: 'c', pipeline: [{$match: {a: '" + TEXT.repeat(15)
                    + "'}}], $db: 'listed'}");
        }
        Callable<Integer> list = () -> code(send("{listCollections: 1, filter: {type: 'collection'}, $db: 'listed'}"));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Integer> result : threads.invokeAll(Collections.nCopies(24, list))) {
                assertThat(result.get()).isIn(0, EXCEEDED_MEMORY_LIMIT);
            }
        }
        run("{dropDatabase: 1, $db: 'listed'}");
    }

    @Test
    void aLongNameIsNotCopiedForEachLevelBelowIt() throws IOException {
        String name = "x".repeat(4_000_000);
        String path = name + ".a".repeat(150);
        String nested = "{" + name + ": " + "{a: ".repeat(150) + "#" + "}".repeat(151);
        run("{insert: 'deep', documents: [" + nested.replace("#", "[1]") + "]}");
        assertThat(update("deep", "{$set: {'" + path + ".$[]': 2}}").get("nModified"))
                .isEqualTo(new BsonInt32(1));
        assertThat(run("{find: 'deep', projection: " + nested.replace("#", "1") + "}")
                        .get("cursor"))
                .isNotNull();
    }

    @Test
    void updatingTooManySubdocumentsFails() throws IOException {
        run("{insert: 'wide', documents: [{a: [" + "{x: 1},".repeat(800_000) + "]}]}");
        assertThat(errors(update("wide", "{$inc: {'a.$[].x': 1}}"))).containsExactly(EXCEEDED_MEMORY_LIMIT);
    }

    @Test
    void concurrentBatchesReportEveryError() throws Exception {
        run("{create: 'invalid', validator: {g: '" + TEXT + "'}}");
        Callable<List<Integer>> insert =
                () -> errors(run("{insert: 'invalid', ordered: false, documents: [" + "{},".repeat(200) + "]}"));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<List<Integer>> codes : threads.invokeAll(Collections.nCopies(12, insert))) {
                assertThat(codes.get()).hasSize(200).containsOnly(121);
            }
        }
    }

    @Test
    void aBulkWriteRepeatsALongErrorForEveryOperation() throws IOException {
        String operations = "{delete: 0, filter: {}},".repeat(90_000);
        RawDocument reply =
                run("{bulkWrite: 1, $db: 'admin', nsInfo: [{ns: 'd.c'}], errorsOnly: true, ordered: false, let: {a: {$"
                        + "x".repeat(9_000) + ": 1}}, ops: [" + operations + "]}");
        assertThat(reply.get("nErrors")).isEqualTo(new BsonInt32(90_000));
    }

    @Test
    void upsertsStopWhenTheirIdsFitInNoReply() throws IOException {
        String statements = join(
                2_000, i -> "{q: {k: " + i + "}, u: [{$set: {_id: {$concat: ['" + i + "', '$$s']}}}], upsert: true}");
        run("{createIndexes: 'ids', indexes: [{key: {k: 1}, name: 'k'}]}");
        assertThat(code(send("{update: 'ids', let: {s: '" + TEXT + "'}, updates: [" + statements + "]}")))
                .isEqualTo(10334);
    }

    @Test
    void aWildcardIndexRejectsManyFieldsUnderALongName() throws IOException {
        run("{createIndexes: 'wild', indexes: [{key: {'$**': 1}, name: 'w'}]}");
        String fields = join(5_000, i -> "f" + i + ": 1");
        assertThat(errors(run("{insert: 'wild', documents: [{" + TEXT + ": {" + fields + "}}]}")))
                .containsExactly(EXCEEDED_MEMORY_LIMIT);
    }

    @Test
    void documentsWithLargeKeysAreUpdatedAndDeletedInParts() throws IOException {
        run("{createIndexes: 'keys', indexes: [{key: {a: 1, s: 1}, name: 'k'}]}");
        String document = "{a: [" + join(500, Integer::toString) + "]},";
        run("{insert: 'keys', documents: [" + document.repeat(20) + "]}");
        assertThat(update("keys", "{$set: {s: '" + "x".repeat(10_000) + "'}}").get("nModified"))
                .isEqualTo(new BsonInt32(20));
        assertThat(run("{delete: 'keys', deletes: [{q: {}, limit: 0}]}").get("n"))
                .isEqualTo(new BsonInt32(20));
    }

    @Test
    void insertsWithLargeKeysAreSplitAndShareTheBudget() throws Exception {
        run("{createIndexes: 'inserted', indexes: [{key: {a: 1, s: 1}, name: 'k'}]}");
        String document = "{s: '" + TEXT + "', a: [" + join(150, Integer::toString) + "]},";
        assertThat(run("{insert: 'inserted', documents: [" + document.repeat(4) + "]}")
                        .get("n"))
                .isEqualTo(new BsonInt32(4));
        Callable<List<Integer>> insert = () -> errors(run("{insert: 'inserted', documents: [" + document + "]}"));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<List<Integer>> codes : threads.invokeAll(Collections.nCopies(12, insert))) {
                assertThat(codes.get()).isSubsetOf(EXCEEDED_MEMORY_LIMIT);
            }
        }
    }

    @Test
    void concurrentUpdatesShareTheBudgetForKeys() throws Exception {
        run("{createIndexes: 'shared', indexes: [{key: {a: 1, s: 1}, name: 'k'}]}");
        String array = join(100, Integer::toString);
        run("{insert: 'shared', documents: [" + join(400, i -> "{g: " + i % 40 + ", a: [" + array + "]}") + "]}");
        List<Callable<RawDocument>> updates = IntStream.range(0, 40)
                .<Callable<RawDocument>>mapToObj(group -> () -> run("{update: 'shared', updates: [{q: {g: " + group
                        + "}, multi: true, u: {$set: {s: '" + "x".repeat(9_000) + "'}}}]}"))
                .toList();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<RawDocument> reply : threads.invokeAll(updates)) {
                assertThat(reply.get().get("nModified")).isEqualTo(new BsonInt32(10));
            }
        }
    }

    @Test
    void parallelIndexScansShareTheBudget() throws Exception {
        String large = "{s: '" + TEXT + "', a: [" + join(250, Integer::toString) + "]},";
        for (int i = 0; i < 12; i++) {
            run("{insert: 'built" + i + "', documents: [" + large + "{},".repeat(8_200) + large + "]}");
        }
        List<Callable<Integer>> builds = IntStream.range(0, 12)
                .<Callable<Integer>>mapToObj(i -> () ->
                        code(send("{createIndexes: 'built" + i + "', indexes: [{key: {a: 1, s: 1}, name: 'k'}]}")))
                .toList();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Integer> result : threads.invokeAll(builds)) {
                assertThat(result.get()).isIn(0, EXCEEDED_MEMORY_LIMIT);
            }
        }
    }

    @Test
    void indexingManyEqualElementsCanTimeOut() throws IOException {
        run("{createIndexes: 'equal', indexes: [{key: {a: 1, s: 1}, name: 'k'}]}");
        assertThat(code(send("{insert: 'equal', maxTimeMS: 500, documents: [{s: '" + TEXT.repeat(5) + "', a: ["
                        + "1,".repeat(200_000) + "]}]}")))
                .isEqualTo(50);
    }

    private RawDocument update(String collection, String update) throws IOException {
        return run("{update: '" + collection + "', updates: [{q: {}, multi: true, u: " + update + "}]}");
    }

    private RawDocument run(String json) throws IOException {
        RawDocument reply = send(json);
        assertThat(code(reply)).as("%s", reply.get("errmsg")).isZero();
        return reply;
    }

    private static List<Integer> errors(RawDocument reply) {
        return reply.toBson().getArray("writeErrors", new BsonArray()).stream()
                .map(error -> error.asDocument().getInt32("code").getValue())
                .toList();
    }
}
