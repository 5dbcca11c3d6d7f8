package io.ostraka.command.cursor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

class BatchReplyTest {
    private static RawDocument ofBytes(int bytes) {
        return RawDocument.of(new BsonDocument("b", new BsonBinary(new byte[bytes])));
    }

    @Test
    void aDocumentNoClientWouldTakeIsAnErrorNotAReply() {
        BatchReply reply = BatchReply.first("db.c", 10);
        assertThat(reply.add(ofBytes(BatchReply.MAX_BYTES))).isTrue();
        assertThat(reply.add(ofBytes(1))).as("the batch is full").isFalse();
        assertThatThrownBy(() -> BatchReply.first("db.c", 10).add(ofBytes(BatchReply.MAX_DOCUMENT_BYTES)))
                .isInstanceOfSatisfying(
                        CommandException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BSON_OBJECT_TOO_LARGE));
    }

    @Test
    void theNamesOfManySmallDocumentsCountTowardsTheLimit() {
        BatchReply reply = BatchReply.next("db.c", Integer.MAX_VALUE);
        RawDocument small = ofBytes(1);
        boolean added = true;
        while (added) {
            added = reply.add(small);
        }
        assertThat(reply.finish(1).size()).isBetween(BatchReply.MAX_BYTES / 2, BatchReply.MAX_DOCUMENT_BYTES);
    }

    @Test
    void largeAndSmallDocumentsKeepTheirOrder() {
        List<RawDocument> documents = Stream.of(40_000, 50_000, 1, 60_000, 2, 3, 70_000, 80_000)
                .map(BatchReplyTest::ofBytes)
                .toList();
        BatchReply reply = BatchReply.next("db.c", 10);
        documents.forEach(document -> assertThat(reply.add(document)).isTrue());
        BsonDocument cursor = new BsonDocument(
                        "nextBatch",
                        new BsonArray(
                                documents.stream().map(RawDocument::toBson).toList()))
                .append("id", new BsonInt64(7))
                .append("ns", new BsonString("db.c"));
        assertThat(reply.finish(7)).isEqualTo(RawDocument.of(new BsonDocument("cursor", cursor)));
    }
}
