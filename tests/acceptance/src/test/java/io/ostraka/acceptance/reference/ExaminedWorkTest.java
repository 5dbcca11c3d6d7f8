package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.testing.Seeds;
import io.ostraka.workload.QueryGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the keys and documents that generated queries examine, as both profilers report them, and their answers. */
@Tag("reference")
class ExaminedWorkTest {
    private static final int QUERIES_PER_COLLECTION = 100;

    private record Run(Object answer, long work, String plan) {}

    private final List<String> wrong = new ArrayList<>();
    private final List<String> costly = new ArrayList<>();
    private int cheaper;

    @Test
    void fewQueriesExamineMuchMoreThanOnMongodb(@TempDir Path directory) throws IOException {
        long seed = Seeds.fresh();
        int collections = Math.ceilDiv(Integer.getInteger("reference.queries", 10_000), QUERIES_PER_COLLECTION);
        try (ReferenceServers servers = new ReferenceServers(directory);
                Server mongodb = new Server(servers.mongodb(false), "work");
                Server router = new Server(servers.ostraka(), "work");
                Server ostraka = primaryShard(router)) {
            for (int i = 0; i < collections; i++) {
                compare(seed + i, mongodb, ostraka);
            }
        }
        String summary = "seed " + seed + ": " + wrong.size() + " wrong, " + costly.size() + " costly, " + cheaper
                + " costly on MongoDB";
        Files.write(
                Path.of("target/examined-work.txt"),
                Stream.of(List.of(summary), wrong, costly).flatMap(List::stream).toList());
        assertThat(wrong.size()).as(summary).isZero();
        assertThat(costly.size()).as(summary).isLessThanOrEqualTo(collections * QUERIES_PER_COLLECTION / 200);
    }

    private static Server primaryShard(Server router) throws IOException {
        BsonDocument shard = router.run("{listShards: 1, $db: 'admin'}")
                .getArray("shards")
                .getFirst()
                .asDocument();
        router.run("{enableSharding: 'work', primaryShard: '"
                + shard.getString("_id").getValue() + "', $db: 'admin'}");
        return new Server("mongodb://" + shard.getString("host").getValue().replaceFirst(".*/", ""), "work");
    }

    private void compare(long seed, Server mongodb, Server ostraka) {
        QueryGenerator workload = new QueryGenerator(seed, 1_000 * (1 + Math.floorMod(seed, 4)));
        List<String> commands = workload.setup();
        List<String> indexes = commands.subList(1, commands.size());
        for (String setup : Stream.of(List.of("{profile: 0}", "{drop: '@coll'}"), commands, List.of("{profile: 2}"))
                .flatMap(List::stream)
                .toList()) {
            assertThat(ostraka.run(setup).get("ok"))
                    .as(setup)
                    .isEqualTo(mongodb.run(setup).get("ok"));
        }
        for (int i = 0; i < QUERIES_PER_COLLECTION; i++) {
            String query = workload.query();
            Run expected = run(mongodb, query);
            Run actual = run(ostraka, query);
            String report = "seed " + seed + " " + query + "\n  MongoDB " + expected.work + " " + expected.plan
                    + "\n  Ostraka " + actual.work + " " + actual.plan + "\n  " + indexes;
            BsonDocument scan = BsonDocument.parse(query);
            if (!query.contains("$text")) {
                scan.put("hint", BsonDocument.parse("{$natural: 1}"));
            }
            // MongoDB's own answer can depend on its plan, so its collection scan decides.
            if (!actual.answer.equals(answer(ostraka, scan))
                    || !(actual.answer.equals(expected.answer) || actual.answer.equals(answer(mongodb, scan)))) {
                wrong.add("WRONG " + report);
            }
            if (actual.work > 3 * expected.work + 100) {
                costly.add(report);
            }
            cheaper += expected.work > 3 * actual.work + 100 ? 1 : 0;
        }
    }

    private static Run run(Server server, String query) {
        Object answer = answer(server, BsonDocument.parse(query));
        BsonDocument entry = server.drain(BsonDocument.parse(
                        "{find: 'system.profile', filter: {ns: '@db.@coll'}, sort: {$natural: -1}, limit: 1}"))
                .getArray("documents")
                .getFirst()
                .asDocument();
        return new Run(
                answer,
                Stream.of("keysExamined", "docsExamined")
                        .mapToLong(
                                name -> entry.getNumber(name, new BsonInt32(0)).longValue())
                        .sum(),
                entry.getString("planSummary", new BsonString("")).getValue());
    }

    private static Object answer(Server server, BsonDocument command) {
        BsonDocument reply = server.drain(command);
        if (reply.get("documents", reply.get("values")) instanceof BsonArray values) {
            return command.containsKey("sort")
                    ? values
                    : values.stream().sorted(ValueOrder.ORDER).toList();
        }
        return reply.containsKey("n") ? reply.getNumber("n").longValue() : "error " + reply.get("code");
    }
}
