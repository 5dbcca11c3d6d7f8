package io.ostraka.lab.input;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.NullMarked;

/**
 * Holds logged updates and deletes until their command follows. MongoDB logs a statement without its transaction, and
 * then the command without the statements that the driver sent as a document sequence.
 */
@NullMarked
final class PendingWrites {
    private static final int MAX_CONNECTIONS = 256;
    private static final int MAX_PER_COMMAND = 8;

    private final SequencedMap<String, List<LogReader.Statement>> byConnection = new LinkedHashMap<>();

    void add(String connection, LogReader.Statement statement) {
        List<LogReader.Statement> statements = byConnection.computeIfAbsent(connection, _ -> new ArrayList<>());
        if (statements.size() < MAX_PER_COMMAND) {
            statements.add(statement);
        }
        if (byConnection.size() > MAX_CONNECTIONS) {
            byConnection.pollFirstEntry();
        }
    }

    List<LogReader.Statement> take(String connection) {
        return Objects.requireNonNullElse(byConnection.remove(connection), List.of());
    }
}
