package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.text;

import java.util.HexFormat;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** A point of the source's change stream. All events before {@code time} precede it. The first has no token. */
@NullMarked
public record Position(BsonTimestamp time, Optional<BsonDocument> token) {
    static final int TIME_END = 18;

    /** Both products start a resume token with a type byte and the cluster time, in hexadecimal. */
    public static Position of(BsonDocument token) {
        return new Position(
                new BsonTimestamp(HexFormat.fromHexDigitsToLong(text(token, "_data"), 2, TIME_END)),
                Optional.of(token));
    }

    public boolean isAfter(BsonTimestamp other) {
        return time.compareTo(other) > 0;
    }
}
