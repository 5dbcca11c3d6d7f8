package io.ostraka.bench.compare;

import com.mongodb.client.MongoIterable;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A job for one client.
 *
 * @param rounds generates a round's input, untimed, and returns the timed job, whose answer must be equal on both sides
 * @param cleanUp runs after each round, untimed
 */
@NullMarked
record Workload(
        String name, Kind kind, IntFunction<Function<Deployment, Object>> rounds, Consumer<Deployment> cleanUp) {
    enum Kind {
        FIND,
        AGGREGATE,
        WRITE
    }

    Workload(String name, Kind kind, IntFunction<Function<Deployment, Object>> rounds) {
        this(name, kind, rounds, _ -> {});
    }

    /** Returns a checksum of a non-empty result, which includes the order only if the query defines one. */
    static long checksum(MongoIterable<RawBsonDocument> result, boolean ordered) {
        long sum = 0;
        for (RawBsonDocument document : result) {
            CRC32C crc = new CRC32C();
            crc.update(document.getByteBuffer().asNIO());
            sum = (ordered ? 31 * sum : sum) + crc.getValue();
        }
        if (sum == 0) {
            throw new IllegalStateException("The query returned nothing");
        }
        return sum;
    }
}
