package io.ostraka.sharding.state;

import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * How far a recipient has copied from one donor. It is stored as fields of the recipient's state document.
 *
 * @param after the position of the clone, which only the donor interprets
 * @param upTo the time up to which the donor's oplog has been applied
 * @param skip the number of entries applied at time {@code upTo + 1}
 */
@NullMarked
public record CopyPosition(Optional<BsonBinary> after, boolean cloned, long upTo, int skip) {
    public static CopyPosition in(BsonDocument state) {
        return new CopyPosition(
                Optional.ofNullable(state.get("after")).map(BsonValue::asBinary),
                state.getBoolean("cloned").getValue(),
                state.getInt64("upTo").getValue(),
                state.getInt32("skip", new BsonInt32(0)).getValue());
    }

    /** Writes the fields and returns the document. */
    public BsonDocument putInto(BsonDocument state) {
        after.ifPresent(value -> state.put("after", value));
        state.append("cloned", BsonBoolean.valueOf(cloned))
                .append("upTo", new BsonInt64(upTo))
                .remove("skip");
        return skip > 0 ? state.append("skip", new BsonInt32(skip)) : state;
    }

    public CopyPosition advance(CloneBatch batch) {
        return new CopyPosition(batch.after().or(() -> after), batch.done(), upTo, skip);
    }

    public CopyPosition advance(CatchUpBatch batch) {
        return new CopyPosition(after, cloned, batch.upTo(), batch.skip());
    }
}
