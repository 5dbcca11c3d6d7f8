package io.ostraka.sync.verify;

import io.ostraka.sync.client.Digest;
import io.ostraka.sync.client.Endpoint;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Hashes a collection regardless of the order of documents and fields, which time series do not keep. Not thread-safe. */
@NullMarked
public final class Contents {
    private Digest sum = Digest.EMPTY;

    public static Digest read(Endpoint side, String namespace) {
        Contents contents = new Contents();
        try (Stream<RawBsonDocument> found = side.scan(namespace, _ -> {})) {
            found.forEach(contents::add);
        }
        return contents.digest();
    }

    public static Digest ignoringFieldOrder(RawBsonDocument document) {
        return Digest.of(Elements.sorted(document));
    }

    public void add(RawBsonDocument document) {
        sum = sum.plus(ignoringFieldOrder(document));
    }

    public Digest digest() {
        return sum;
    }
}
