package io.ostraka.acceptance.reference;

import static io.ostraka.acceptance.reference.ExpressionQueries.documentsExamined;
import static io.ostraka.acceptance.reference.ExpressionQueries.evaluation;
import static io.ostraka.acceptance.reference.ExpressionQueries.find;
import static io.ostraka.acceptance.reference.ExpressionQueries.ids;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Checks that {@code $expr} uses indexes and targets shards, and that no plan changes its result. */
@ExtendWith(SharedCluster.class)
class ExpressionPlansTest {

    private static final String RECENT = "{$expr: {$gte: ['$at', {$subtract: ['$$NOW', 10800000]}]}}";

    @Test
    void everyPlanFindsWhatTheExpressionSelects(SharedCluster shared) throws IOException {
        long seed = Seeds.fixed(1);
        ExpressionQueries queries = new ExpressionQueries(seed);
        try (Server server = new Server(shared.cluster().connectionString(), "expressionPlans")) {
            BsonDocument insert = queries.insert("indexed", System.currentTimeMillis());
            run(server, "{createIndexes: 'indexed', indexes: " + ExpressionQueries.INDEXES + "}");
            run(server, "{createIndexes: 'wildcard', indexes: [{key: {'$**': 1}, name: 'all'}]}");
            run(server, "{create: 'series', timeseries: {timeField: 't', metaField: 's'}}");
            run(server, "{create: 'view', viewOn: 'indexed', pipeline: [{$set: {z: 1}}]}");
            run(server, "{shardCollection: '@db.sharded', key: {s: 1}, $db: 'admin'}");
            run(server, "{split: '@db.sharded', middle: {s: 3}, $db: 'admin'}");
            run(server, "{split: '@db.sharded', middle: {s: 'a'}, $db: 'admin'}");
            for (int i = 0; i < 3; i++) {
                String key = List.of("0", "3", "'a'").get(i);
                run(server, "{moveChunk: '@db.sharded', find: {s: " + key + "}, to: '@shard" + i + "', $db: 'admin'}");
            }
            List<String> collections = List.of("indexed", "wildcard", "series", "sharded");
            for (String collection : collections) {
                insert.put("insert", new BsonString(collection));
                assertThat(server.run(insert).getNumber("n").intValue()).isEqualTo(ExpressionQueries.DOCUMENTS);
            }
            for (int i = 0; i < Integer.getInteger("reference.queries", 150); i++) {
                String expression = queries.expression();
                String collation = queries.collation();
                List<Integer> expected = ids(server, evaluation("indexed", expression, collation));
                if (collation.isEmpty()) {
                    assertThat(ids(server, find("view", expression, "")))
                            .as("seed %d, view: %s", seed, expression)
                            .isEqualTo(expected);
                }
                for (String collection : collections) {
                    String query = find(collection, expression, collation);
                    assertThat(ids(server, query))
                            .as("seed %d: %s", seed, query)
                            .isEqualTo(expected);
                }
            }
            run(server, "{dropDatabase: 1}");
        }
    }

    /** The numbers are MongoDB's. */
    @Test
    void constantsAndDisjunctionsUseIndexes(SharedCluster shared) throws IOException {
        try (Server server = new Server(shared.cluster().connectionString(), "expressionWork")) {
            insertUsers(server);
            run(server, "{create: 'v', viewOn: 'c', pipeline: [{$project: {n: 1, at: 1}}]}");
            for (String command : List.of(
                    "{find: 'c', filter: " + RECENT + "}",
                    "{count: 'c', query: " + RECENT + "}",
                    "{update: 'c', updates: [{q: " + RECENT + ", u: {$set: {x: 1}}, multi: true}]}",
                    "{delete: 'c', deletes: [{q: " + RECENT + ", limit: 0}]}")) {
                assertThat(documentsExamined(server, command)).as(command).isEqualTo(3);
            }
            assertThat(server.run("{explain: {find: 'v', filter: " + RECENT + "}}")
                            .toJson())
                    .contains("\"totalDocsExamined\": 3,");
            assertThat(
                            documentsExamined(
                                    server,
                                    "{find: 'c', filter: {$expr: {$or: [{$eq: ['$n', 5]}, {$eq: ['$email', 'u9@example.com']}]}}}"))
                    .isEqualTo(2);

            run(server, "{insert: 'o', documents: [{ids: [1, 2]}, {ids: [2, 3]}]}");
            long before = indexUses(server);
            assertThat(server.drain(
                                    BsonDocument.parse(
                                            "{aggregate: 'o', cursor: {}, pipeline: [{$lookup: {from: 'c',"
                                                    + " let: {ids: '$ids'}, as: 'j', pipeline: [{$match: {$expr:"
                                                    + " {$eq: ['$n', {$arrayElemAt: ['$$ids', 0]}]}}}]}}, {$project: {_id: 0, n: '$j.n'}}]}"))
                            .getArray("documents"))
                    .containsExactly(BsonDocument.parse("{n: [1]}"), BsonDocument.parse("{n: [2]}"));
            assertThat(indexUses(server) - before).isEqualTo(2);
            run(server, "{dropDatabase: 1}");
        }
    }

    @Test
    void routersTargetByConstants(SharedCluster shared) throws IOException {
        try (Server server = new Server(shared.cluster().connectionString(), "expressionTargets")) {
            run(server, "{shardCollection: '@db.c', key: {at: 1}, $db: 'admin'}");
            run(server, "{split: '@db.c', middle: {at: {$date: 0}}, $db: 'admin'}");
            run(server, "{moveChunk: '@db.c', find: {at: 0}, to: '@shard0', $db: 'admin'}");
            run(server, "{moveChunk: '@db.c', find: {at: {$date: 0}}, to: '@shard1', $db: 'admin'}");
            for (String filter : List.of(RECENT, "{$expr: {$eq: ['$at', {$first: [[1, 2]]}]}}")) {
                assertThat(server.run("{explain: {find: 'c', filter: " + filter + "}}")
                                .getDocument("queryPlanner")
                                .getDocument("winningPlan")
                                .getArray("shards"))
                        .as(filter)
                        .hasSize(1);
            }
            run(server, "{dropDatabase: 1}");
        }
    }

    @Test
    @Tag("reference")
    void answersAndWorkAreThoseOfMongoDb(@TempDir Path directory) throws IOException {
        long seed = Seeds.fresh();
        int count = Integer.getInteger("reference.queries", 10_000);
        ExpressionQueries queries = new ExpressionQueries(seed);
        List<String> costly = new ArrayList<>();
        try (ReferenceServers servers = new ReferenceServers(directory);
                Server mongodb = new Server(servers.mongodb(false), "expressions");
                Server ostraka = new Server(servers.ostraka(), "expressions")) {
            BsonDocument insert = queries.insert("c", System.currentTimeMillis());
            for (Server server : List.of(mongodb, ostraka)) {
                run(server, "{dropDatabase: 1}");
                run(server, "{createIndexes: 'c', indexes: " + ExpressionQueries.INDEXES + "}");
                server.run(insert);
            }
            for (int i = 0; i < count; i++) {
                // MongoDB rejects a failing constant even in a branch that is never evaluated.
                String expression = queries.expression().replace(ExpressionQueries.FAILING, "0");
                String collation = queries.collation();
                String query = find("c", expression, collation);
                // MongoDB's own plans can miss documents, so its evaluation decides.
                assertThat(ids(ostraka, query))
                        .as("seed %d: %s", seed, query)
                        .isEqualTo(ids(mongodb, evaluation("c", expression, collation)));
                long ours = documentsExamined(ostraka, query);
                long theirs = documentsExamined(mongodb, query);
                if (ours > 3 * theirs + 30) {
                    costly.add(ours + " instead of " + theirs + ": " + query + "\n");
                }
            }
        }
        assertThat(costly).as("seed %d", seed).hasSizeLessThanOrEqualTo(count / 200);
    }

    private static void insertUsers(Server server) {
        long now = System.currentTimeMillis();
        String documents = IntStream.range(0, 1_000)
                .mapToObj(i -> "{n: " + i + ", email: 'u" + i + "@example.com', at: {$date: "
                        + (now - i * 3_600_000L - 1) + "}}")
                .collect(Collectors.joining(", "));
        run(server, "{insert: 'c', documents: [" + documents + "]}");
        for (String field : List.of("n", "email", "at")) {
            run(server, "{createIndexes: 'c', indexes: [{key: {" + field + ": 1}, name: '" + field + "'}]}");
        }
    }

    private static long indexUses(Server server) {
        return server.drain(BsonDocument.parse(
                        "{aggregate: 'c', pipeline: [{$indexStats: {}}, {$match: {name: 'n'}}], cursor: {}}"))
                .getArray("documents")
                .getFirst()
                .asDocument()
                .getDocument("accesses")
                .getNumber("ops")
                .longValue();
    }

    private static void run(Server server, String command) {
        BsonDocument reply = server.run(command);
        assertThat(reply.getNumber("ok").intValue()).as("%s", reply).isEqualTo(1);
    }
}
