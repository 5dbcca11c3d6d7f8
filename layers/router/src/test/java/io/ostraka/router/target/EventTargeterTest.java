package io.ostraka.router.target;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.router.routing.Routing;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EventTargeterTest {
    /** Shard 0 owns the keys below 10, shard 1 those below 20, and shard 2 the rest. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            default       | 1   | {$match: {'documentKey.k': 15}}
            default       | 02  | {$match: {'documentKey.k': {$in: [1, 25]}}}
            default       | 1   | {$match: {'documentKey.k': {$gte: 10}}}, {$match: {'documentKey.k': {$lt: 20}}}
            default       | 01  | {$match: {$or: [{'documentKey.k': 1}, {'fullDocument.k': 15}]}}
            default       | 1   | {$match: {'fullDocument.k': 15, operationType: 'insert'}}
            whenAvailable | 1   | {$match: {'documentKey.k': 15, 'fullDocument.k': 16}}
            updateLookup  | 1   | {$match: {'documentKey.k': 15, 'fullDocument.k': 25}}
            updateLookup  | 012 | {$match: {'fullDocument.k': 15}}
            default       | 012 | {$match: {$or: [{'fullDocument.k': 15}, {operationType: 'delete'}]}}
            default       | 012 | {$match: {'fullDocument.k': null}}
            default       | 012 | {$match: {'fullDocument.k': {$in: [15, null]}}}
            default       | 012 | {$match: {'fullDocument.k': {$not: {$gte: 10}}}}
            default       | 012 | {$match: {'fullDocument.k': {$lt: {$maxKey: 1}}}}
            default       | 012 | {$match: {'documentKey._id': 15}}
            default       | 012 | {$match: {k: 15}}
            default       | 012 | {$set: {'documentKey.k': 15}}, {$match: {'documentKey.k': 15}}
            """)
    void aStreamReadsTheOwnersOfItsKeys(String fullDocument, String shards, String stages) {
        assertThat(shards(fullDocument, stages, true)).isEqualTo(shards);
    }

    @Test
    void aStringSelectsAShardOnlyUnderTheSimpleCollation() {
        String stages = "{$match: {'documentKey.k': 'a'}}";
        assertThat(shards("default", stages, true)).isEqualTo("2");
        assertThat(shards("default", stages, false)).isEqualTo("012");
    }

    private static String shards(String fullDocument, String stages, boolean simpleCollation) {
        ChangeStreamRequest request = ChangeStreamRequest.parse(
                "db", Optional.of("c"), new BsonDocument("fullDocument", new BsonString(fullDocument)), false);
        List<RawDocument> pipeline = BsonArray.parse("[" + stages + "]").stream()
                .map(stage -> RawDocument.of(stage.asDocument()))
                .toList();
        return EventTargeter.shards(routing(), EventCondition.of(pipeline, request, simpleCollation)).stream()
                .map(ShardId::name)
                .sorted()
                .collect(Collectors.joining());
    }

    private static Routing routing() {
        Namespace namespace = new Namespace("db", "c");
        ShardKey key = ShardKey.parse(BsonDocument.parse("{k: 1}"));
        List<byte[]> bounds = List.of(
                key.lowest(),
                key.bounds().encode(BsonDocument.parse("{k: 10}")),
                key.bounds().encode(BsonDocument.parse("{k: 20}")),
                key.highest());
        List<Chunk> chunks = IntStream.range(0, 3)
                .mapToObj(i -> new Chunk(new KeyRange(bounds.get(i), bounds.get(i + 1)), new ShardId("" + i), i + 1L))
                .toList();
        Generation generation = new Generation(new ObjectId(1, 1), new BsonTimestamp(1, 1));
        RoutingTable.Head head =
                new RoutingTable.Head(namespace, new UUID(1, 1), key, false, true, generation, List.of());
        return new Routing(namespace, Optional.empty(), Optional.of(RoutingTable.of(head, chunks)));
    }
}
