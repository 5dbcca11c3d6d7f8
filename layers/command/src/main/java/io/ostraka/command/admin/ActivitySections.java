package io.ostraka.command.admin;

import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.operation.Waits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** The {@code globalLock} and {@code extra_info} sections of {@code serverStatus}. */
@NullMarked
final class ActivitySections {
    /** The position of {@code majflt} in {@code /proc/self/stat}, after the program's name. */
    private static final int MAJOR_FAULTS_FIELD = 9;

    private ActivitySections() {}

    /** Counts running operations, and those that wait for a lock of any kind. */
    static BsonDocument globalLock(Operations operations, CommandTable table, long uptimeNanos) {
        Map<Boolean, List<CommandRequirements.Kind>> byWaiting = operations.all().stream()
                .collect(Collectors.partitioningBy(
                        operation -> operation.waits().isWaitingFor(Waits.Kind.LOCK),
                        Collectors.mapping(
                                operation ->
                                        table.get(operation.command()).needs().kind(),
                                Collectors.toList())));
        return new BsonDocument("totalTime", new BsonInt64(uptimeNanos / 1_000))
                .append("currentQueue", count(byWaiting.getOrDefault(true, List.of())))
                .append("activeClients", count(byWaiting.getOrDefault(false, List.of())));
    }

    private static BsonDocument count(List<CommandRequirements.Kind> kinds) {
        int readers = Collections.frequency(kinds, CommandRequirements.Kind.READ);
        int writers = Collections.frequency(kinds, CommandRequirements.Kind.WRITE);
        return new Document("total", readers + writers)
                .append("readers", readers)
                .append("writers", writers)
                .toBsonDocument();
    }

    /** Returns an empty section on platforms without {@code /proc}. */
    static BsonDocument extraInfo() {
        try {
            String stat = Files.readString(Path.of("/proc/self/stat"), StandardCharsets.ISO_8859_1);
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return new BsonDocument("page_faults", new BsonInt64(Long.parseLong(fields[MAJOR_FAULTS_FIELD])));
        } catch (IOException unavailable) {
            return new BsonDocument();
        }
    }
}
