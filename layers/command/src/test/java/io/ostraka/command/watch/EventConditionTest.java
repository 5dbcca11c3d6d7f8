package io.ostraka.command.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;

class EventConditionTest {
    @Test
    void aDeepOrGivesAFilterNoDeeperThanTheClients() {
        BsonDocument filter = equalTo(0);
        for (int i = 1; i <= 60; i++) {
            filter = new BsonDocument("$or", new BsonArray(List.of(filter, equalTo(i))));
        }
        EventCondition condition = condition(filter);
        assertThat(depth(condition.toFilter())).isLessThanOrEqualTo(depth(filter));
        assertThat(condition.indexTerms())
                .as("the omitted branches can match any event")
                .isEmpty();
    }

    @Test
    void aWideOrIsOmittedAndTheOtherConditionsRemain() {
        BsonArray branches = new BsonArray(
                IntStream.range(0, 5_000).mapToObj(EventConditionTest::equalTo).toList());
        BsonDocument filter = new BsonDocument("$or", branches).append("documentKey._id", new BsonInt32(1));
        assertThat(condition(filter).toFilter())
                .isEqualTo(BsonDocument.parse("{$and: [{'documentKey._id': {$in: [1]}}]}"));
    }

    private static BsonDocument equalTo(int value) {
        return new BsonDocument("fullDocument.k", new BsonInt32(value));
    }

    private static EventCondition condition(BsonDocument filter) {
        ChangeStreamRequest request = ChangeStreamRequest.parse(
                "db", Optional.of("c"), BsonDocument.parse("{fullDocument: 'updateLookup'}"), false);
        return EventCondition.of(List.of(RawDocument.of(new BsonDocument("$match", filter))), request, true);
    }

    private static int depth(BsonValue value) {
        if (!value.isDocument() && !value.isArray()) {
            return 0;
        }
        var children = value.isArray() ? value.asArray() : value.asDocument().values();
        return 1 + children.stream().mapToInt(EventConditionTest::depth).max().orElse(0);
    }
}
