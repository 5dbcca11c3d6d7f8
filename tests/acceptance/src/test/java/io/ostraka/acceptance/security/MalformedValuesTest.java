package io.ostraka.acceptance.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.RawValues;
import io.ostraka.wire.client.ClusterClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.types.Decimal128;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses invalid UTF-8 and old binary values, which MongoDB stores as they are, as keys of a sharded collection. */
@ExtendWith(SharedCluster.class)
class MalformedValuesTest {
    private static final List<BsonValue> VALUES = IntStream.range(0, 8)
            .mapToObj(i -> List.<BsonValue>of(
                    RawValues.string(new byte[] {'k', (byte) (0xC2 + i)}),
                    RawValues.binary((byte) 2, new byte[] {9, 9, 9, 9, (byte) i}),
                    new BsonBinary((byte) 2, new byte[] {(byte) i})))
            .flatMap(List::stream)
            .toList();

    private final Admin admin;
    private final WireClient client;

    MalformedValuesTest(SharedCluster shared) throws IOException {
        admin = new Admin(shared.client());
        client = new WireClient(
                shared.client()
                        .getClusterDescription()
                        .getClusterSettings()
                        .getHosts()
                        .getFirst()
                        .toString(),
                "nobody");
    }

    @AfterEach
    void drop() {
        client.close();
        admin.client().getDatabase("malformed").drop();
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "'hashed'"})
    void valuesKeepTheirBytesThroughUpdatesAndMigrations(String kind) {
        admin.run("{shardCollection: 'malformed.c', key: {k: " + kind + "}}");
        insertValues();
        for (String update : List.of("{$inc: {'o.n': 1}}", "[{$set: {o: {$mergeObjects: ['$o', {n: 2}]}}}]")) {
            run("{update: 'c'}", "updates", BsonArray.parse("[{q: {}, multi: true, u: " + update + "}]"));
        }
        moveFirstChunk();
        for (BsonValue value : VALUES) {
            for (String path : List.of("_id", "k", "o.s")) {
                assertThat(found(run("{find: 'c'}", "filter", new BsonDocument(path, value))))
                        .containsExactly(document(value, 2));
            }
            assertThat(found(run("{find: 'c', projection: {k: 1, _id: 0}}", "filter", new BsonDocument("k", value))))
                    .containsExactly(new BsonDocument("k", value));
        }
    }

    @Test
    void aShardKeyWithAnInvalidFieldNameSurvivesAMigration() {
        admin.run("{shardCollection: 'malformed.c', key: {k: 'hashed'}}");
        String documents = IntStream.range(0, 30)
                .mapToObj(i -> "{k: {'~~~': " + i + "}}")
                .toList()
                .toString();
        byte[] request = RawDocument.of(
                        WireClient.command("{insert: 'c', documents: " + documents + ", $db: 'malformed'}"))
                .toByteArray();
        String bytes = new String(request, ISO_8859_1).replace("~~~", "\u00ff\u00fe\u00ff");
        assertThat(client.send(RawDocument.of(bytes.getBytes(ISO_8859_1))).get("n"))
                .isEqualTo(new BsonInt32(30));
        moveFirstChunk();
        assertThat(found(run("{find: 'c'}", "filter", new BsonDocument()))).hasSize(30);
    }

    @Test
    void anIdThatNoFilterCouldSelectIsRejected() {
        String insert = new String(
                RawDocument.of(WireClient.command("{insert: 'c', documents: [{_id: {'~~~': 1}}], $db: 'malformed'}"))
                        .toByteArray(),
                ISO_8859_1);
        RawDocument reply = client.send(
                RawDocument.of(insert.replace("~~~", "\u00ff\u00fe\u00ff").getBytes(ISO_8859_1)));
        assertThat(reply.toBson().getArray("writeErrors").getFirst().asDocument())
                .containsEntry("code", new BsonInt32(53));
    }

    @Test
    void aCollectionStaysWritableIfItsIndexIsTooDeepToShard() {
        String filter = "{a: {$eq: " + "{a: ".repeat(177) + "1" + "}".repeat(179);
        run(
                "{createIndexes: 'c'}",
                "indexes",
                BsonArray.parse("[{key: {b: 1}, name: 'b', partialFilterExpression: " + filter + "}]"));
        assertThat(admin.refusal("{shardCollection: 'malformed.c', key: {_id: 1}}"))
                .isEqualTo(15);
        assertThat(run("{insert: 'c'}", "documents", BsonArray.parse("[{}]"))).containsEntry("n", new BsonInt32(1));
    }

    @Test
    void aDecimalWithTooManyDigitsIsIndexed() {
        BsonValue decimal = new BsonDecimal128(Decimal128.fromIEEE754BIDEncoding(0x303BFFFFFFFFFFFFL, -1L));
        run("{insert: 'c'}", "documents", new BsonArray(List.of(new BsonDocument("_id", decimal))));
        assertThat(found(run("{find: 'c'}", "filter", new BsonDocument("_id", decimal))))
                .hasSize(1);
    }

    @Test
    void aMalformedChunkBoundLosesNoDocuments() {
        admin.run("{shardCollection: 'malformed.c', key: {k: 1}}");
        insertValues();
        String to = admin.owners("malformed.c").contains("shard0") ? "shard1" : "shard0";
        BsonDocument split = WireClient.command("{split: 'malformed.c', $db: 'admin'}");
        assertThat(WireClient.code(client.send(split.append("middle", new BsonDocument("k", VALUES.get(10))))))
                .isZero();
        admin.run("{moveChunk: 'malformed.c', find: {k: {$maxKey: 1}}, to: '" + to + "'}");
        assertThat(found(run("{find: 'c'}", "filter", new BsonDocument()))).hasSameSizeAs(VALUES);
    }

    private void insertValues() {
        run(
                "{insert: 'c'}",
                "documents",
                new BsonArray(VALUES.stream().map(value -> document(value, 0)).toList()));
    }

    private void moveFirstChunk() {
        Document chunk = admin.chunks("malformed.c").getFirst();
        admin.run(new Document("moveChunk", "malformed.c")
                .append("bounds", List.of(chunk.get("min"), chunk.get("max")))
                .append("to", chunk.getString("shard").equals("shard0") ? "shard1" : "shard0"));
    }

    private static BsonDocument document(BsonValue value, int count) {
        return new BsonDocument("_id", value)
                .append("k", value)
                .append("o", new BsonDocument("s", value).append("n", new BsonInt32(count)));
    }

    private static BsonArray found(BsonDocument reply) {
        return reply.getDocument("cursor").getArray("firstBatch");
    }

    private BsonDocument run(String json, String field, BsonValue value) {
        BsonDocument command = BsonDocument.parse(json).append(field, value);
        command.putAll(BsonDocument.parse("{$db: 'malformed'}"));
        BsonDocument reply = ClusterClient.checked(client.send(command)).toBson();
        assertThat(reply).doesNotContainKey("writeErrors");
        return reply;
    }
}
