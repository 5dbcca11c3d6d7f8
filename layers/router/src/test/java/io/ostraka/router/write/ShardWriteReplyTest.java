package io.ostraka.router.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class ShardWriteReplyTest {
    private static ShardWriteReply parse(String json) {
        return ShardWriteReply.parse(RawDocument.of(BsonDocument.parse(json)));
    }

    @Test
    void repliesAddUpUnderTheClientsIndexes() {
        BatchResult result = new BatchResult(true);
        result.add(parse("{n: 2, nModified: 1, upserted: [{index: 1, _id: 'a'}], retriedStmtIds: [7]}"), at -> at + 6);
        result.add(parse("{n: {$numberLong: '3'}, nModified: 3, retriedStmtIds: [2]}"), at -> at);
        result.add(parse("{writeConcernError: {code: 64}}"));
        assertThat(result.toReply().toBson()).isEqualTo(BsonDocument.parse("""
                {n: 5, nModified: 4, upserted: [{index: 7, _id: 'a'}], writeConcernError: {code: 64},
                 retriedStmtIds: [2, 7]}"""));
    }

    @Test
    void aWriteErrorKeepsItsDetailsButNotTheShardsIndex() {
        ShardWriteReply reply =
                parse("{n: 1, nProcessed: 2, writeErrors: [{index: 1, code: 11000, errmsg: 'dup', keyValue: {k: 1}}]}");
        assertThat(reply.processed()).hasValue(2);
        assertThat(reply.errors().getFirst().position()).isEqualTo(1);
        assertThatThrownBy(reply::orThrow).isInstanceOfSatisfying(CommandException.class, error -> {
            assertThat(error.code()).isEqualTo(ErrorCode.DUPLICATE_KEY);
            assertThat(error.extra()).isEqualTo(BsonDocument.parse("{keyValue: {k: 1}}"));
        });
    }

    @Test
    void onlyANewAttemptWithoutMatchOrErrorIsAMiss() {
        assertThat(parse("{n: 0}").isMiss()).isTrue();
        assertThat(parse("{n: 1}").isMiss()).isFalse();
        assertThat(parse("{n: 0, retriedStmtIds: [0]}").isMiss()).isFalse();
        assertThat(parse("{n: 0, writeErrors: [{index: 0, code: 2}]}").isMiss()).isFalse();
    }

    @Test
    void findAndModifyHasItsOwnFields() {
        ShardWriteReply reply = parse("{lastErrorObject: {n: 1, upserted: {a: 1}}, value: {n: 9}, retriedStmtId: 0}");
        assertThat(reply.matched()).isEqualTo(1);
        assertThat(reply.upserts()).isEmpty();
        assertThat(reply.isRetried()).isTrue();
    }
}
