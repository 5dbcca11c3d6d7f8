package io.ostraka.router.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.write.FindAndModifyRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class FilteredWriteTest {
    private static final ObjectId GENERATED = new ObjectId("0123456789abcdef01234567");

    @Test
    void findAndModifyPinsAGeneratedId() {
        assertThat(upsertFilter("query: {a: 1}, update: {$set: {k: 1}}"))
                .isEqualTo(BsonDocument.parse("{$and: [{a: 1}, {_id: ObjectId('" + GENERATED + "')}]}"));
    }

    @Test
    void findAndModifyKeepsTheFilterIfTheRequestNamesTheId() {
        for (String filter : List.of("{_id: 1}", "{'_id.a': 1}", "{_id: {$in: [1]}}", "{$and: [{_id: 1}, {a: 1}]}")) {
            assertThat(upsertFilter("query: " + filter + ", update: {$set: {k: 1}}"))
                    .isEqualTo(BsonDocument.parse(filter));
        }
        assertThat(upsertFilter("query: {a: 1}, update: {$setOnInsert: {_id: 2}}"))
                .isEqualTo(BsonDocument.parse("{a: 1}"));
    }

    @Test
    void findAndModifyKeepsTheFilterIfTheUpdateWouldSeeAPinnedId() {
        for (String update : List.of("{$unset: {_id: 1}}", "[{$set: {copy: '$_id'}}]", "[{$set: {old: '$$ROOT'}}]")) {
            assertThat(upsertFilter("query: {a: 1}, update: " + update))
                    .as(update)
                    .isEqualTo(BsonDocument.parse("{a: 1}"));
        }
    }

    @Test
    void findAndModifyPinsTheIdOfAnUpdateThatStoresTheTime() {
        for (String update : List.of("{$currentDate: {at: true}}", "[{$set: {at: '$$NOW'}}]", "{replaced: 1}")) {
            assertThat(upsertFilter("query: {a: 1}, update: " + update).asDocument())
                    .as(update)
                    .containsKey("$and");
        }
    }

    @Test
    void aLocatedWriteKeepsItsSortAndDoesNotUpsert() {
        RawDocument located = findAndModify("query: {a: 1}, sort: {b: 1}, update: {c: 1}")
                .matching(RawDocument.of(BsonDocument.parse("{_id: 5}")));
        assertThat(located.firstName()).isEqualTo("findAndModify");
        assertThat(located.toBson())
                .isEqualTo(BsonDocument.parse("{findAndModify: 'c', sort: {b: 1}, update: {c: 1}, query: {_id: 5}}"));
    }

    @Test
    void validationRejectsEachInvalidPart() {
        for (String fields : List.of(
                "query: {$bad: 1}, update: {}",
                "update: {$bad: {a: 1}}",
                "sort: {a: 5}, update: {}",
                "fields: {a: 1, b: 0}, update: {}")) {
            FilteredWrite write = findAndModify(fields);
            assertThatThrownBy(write::validate, fields).isInstanceOf(CommandException.class);
        }
    }

    private static BsonValue upsertFilter(String fields) {
        FilteredWrite write = findAndModify(fields);
        return write.inserting(Collation.SIMPLE).toBson().get("query");
    }

    private static FilteredWrite findAndModify(String fields) {
        RawDocument command = RawDocument.of(BsonDocument.parse("{findAndModify: 'c', upsert: true, " + fields + "}"));
        RunContext context =
                new RunContext(1_000, new BsonTimestamp(1, 1), () -> {}, new Random(1), QueryLimits.DEFAULT);
        return FilteredWrite.of(
                FindAndModifyRequest.parse(new Fields("findAndModify", "db", command, Map.of())),
                command,
                new StatementParser(Optional.empty(), context),
                () -> GENERATED);
    }
}
