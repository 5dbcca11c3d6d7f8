package io.ostraka.sync.verify;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Digest;
import io.ostraka.sync.client.Endpoint;
import java.util.List;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Hashes a collection regardless of the order of documents and fields, which time series do not keep. Not thread-safe. */
@NullMarked
public final class Contents {
    private Digest withIds = Digest.EMPTY;
    private Digest withoutIds = Digest.EMPTY;

    static Contents read(Endpoint side, String namespace) {
        Contents contents = new Contents();
        try (Stream<RawBsonDocument> found = side.scan(namespace, _ -> {})) {
            found.forEach(contents::add);
        }
        return contents;
    }

    /** Hashes a document regardless of its {@code _id} and the order of its fields. */
    public static Digest ofMeasurement(RawBsonDocument document) {
        return Digest.of(Elements.sortedWithoutId(document));
    }

    void add(RawBsonDocument document) {
        Digest rest = ofMeasurement(document);
        withoutIds = withoutIds.plus(rest);
        if (document.containsKey("_id")) {
            withIds = withIds.plus(Digest.of(Bsons.encode(
                    doc("id", Elements.id(document).encoded(), "rest", List.of(rest.high(), rest.low())))));
        }
    }

    long count() {
        return withoutIds.count();
    }

    /** Ignores the {@code _id} values if some are missing. MongoDB stores such measurements, and Ostraka adds one. */
    boolean matches(Contents other) {
        return withoutIds.equals(other.withoutIds)
                && (withIds.equals(other.withIds) || withIds.count() < count() || other.withIds.count() < count());
    }
}
