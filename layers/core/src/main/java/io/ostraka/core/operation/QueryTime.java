package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** The values of {@code $$NOW} and {@code $$CLUSTER_TIME}, which a router fixes for all parts of a query. */
@NullMarked
public record QueryTime(long nowMillis, BsonTimestamp clusterTime) {
    private static final List<byte[]> NAMES = Stream.of("$$NOW", "$$CLUSTER_TIME")
            .map(name -> name.getBytes(StandardCharsets.US_ASCII))
            .toList();

    /** Returns the time that a router has sent with a request. */
    public static Optional<QueryTime> sentWith(Operation operation) {
        return Optional.ofNullable(operation.client().header().queryTime());
    }

    /** Whether a command or statement may use either variable. It searches the bytes, so literals count too. */
    public static boolean isNamedIn(RawDocument command, Map<String, List<RawDocument>> sequences) {
        if ("insert".equals(command.firstName())) {
            return false;
        }
        for (List<RawDocument> sequence : sequences.values()) {
            for (RawDocument statement : sequence) {
                if (isNamedIn(statement)) {
                    return true;
                }
            }
        }
        return isNamedIn(command);
    }

    private static boolean isNamedIn(RawDocument document) {
        byte[] bytes = document.array();
        int end = document.offset() + document.size();
        for (int i = document.offset(); i < end - 1; i++) {
            if (bytes[i] == '$' && bytes[i + 1] == '$') {
                for (byte[] name : NAMES) {
                    if (Arrays.equals(bytes, i, Math.min(end, i + name.length), name, 0, name.length)) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
