package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Recipient to donor: fetches the overflow results of session records. The reply is a {@link CopyReplies.SessionBatch} with a record for
 * each of the leading ranges, whose {@code parts} is the end of the parts that it holds.
 */
@NullMarked
public record SessionPartsRequest(List<Range> ranges) {
    public static final String NAME = "_shardsvrSessionParts";

    /** The parts of a txnNumber from {@code from}, inclusive, to {@code to}, exclusive. */
    public record Range(RawDocument lsid, long number, int from, int to) {}

    public static SessionPartsRequest parse(Fields fields) {
        return new SessionPartsRequest(fields.own().asArray().stream()
                .map(BsonValue::asDocument)
                .map(range -> new Range(
                        RawDocument.of(range.getDocument("lsid")),
                        range.getInt64("number").getValue(),
                        range.getInt32("from").getValue(),
                        range.getInt32("to").getValue()))
                .toList());
    }

    public BsonDocument toBson() {
        return new BsonDocument(
                NAME,
                new BsonArray(ranges.stream()
                        .map(range -> new BsonDocument("lsid", range.lsid().toBson())
                                .append("number", new BsonInt64(range.number()))
                                .append("from", new BsonInt32(range.from()))
                                .append("to", new BsonInt32(range.to())))
                        .toList()));
    }
}
