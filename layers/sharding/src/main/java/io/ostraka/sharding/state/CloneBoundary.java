package io.ostraka.sharding.state;

import io.ostraka.core.bson.RawDocument;
import java.util.Arrays;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** How far a resharding recipient has written its sorted documents: up to and including a sort key, or all of them. */
@NullMarked
public record CloneBoundary(Optional<BsonBinary> lastKey, boolean complete) {
    public static final CloneBoundary START = new CloneBoundary(Optional.empty(), false);
    public static final CloneBoundary END = new CloneBoundary(Optional.empty(), true);

    public static CloneBoundary at(byte[] key) {
        return new CloneBoundary(Optional.of(new BsonBinary(key)), false);
    }

    public static CloneBoundary parse(BsonDocument stored) {
        return new CloneBoundary(
                Optional.ofNullable(stored.get("lastKey")).map(BsonValue::asBinary),
                stored.getBoolean("complete").getValue());
    }

    /** Whether the document with this sort key has been written. */
    public boolean includes(byte[] key) {
        return complete
                || (lastKey.isPresent()
                        && Arrays.compareUnsigned(key, lastKey.get().getData()) <= 0);
    }

    public RawDocument toRaw() {
        BsonDocument stored =
                new BsonDocument("_id", new BsonInt64(1)).append("complete", BsonBoolean.valueOf(complete));
        lastKey.ifPresent(key -> stored.append("lastKey", key));
        return RawDocument.of(stored);
    }
}
