package io.ostraka.backup.restore;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.backup.archive.TimeRange;
import io.ostraka.backup.archive.TimeScale;
import io.ostraka.backup.ddl.DdlHistory;
import io.ostraka.backup.ddl.DdlOperation;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses a restore point that is not inside a destructive DDL operation. Such an operation changes the config servers and
 * most shards before its change event, and restored servers would finish it. See decision 44.
 */
@NullMarked
public final class RestorePlanner {
    /** One hour of cluster time. Backups this close are read too, because an operation can span two. */
    private static final long NEARBY = 3_600L << 32;

    private final Archive archive;
    private final Reporter reporter;
    private final List<Manifest> backups;

    public RestorePlanner(Archive archive, Reporter reporter) throws IOException {
        this.archive = archive;
        this.reporter = reporter;
        var _ = archive.requireBackups();
        backups = archive.manifests(_ -> {});
    }

    /** Returns the wanted time, or the latest earlier one that excludes the operations with later change events. */
    public RestorePoint at(RequestedTime wanted) throws IOException {
        return at(wanted, _ -> true);
    }

    /** Like {@link #at(RequestedTime)}, but moves back only for the relevant operations. */
    public RestorePoint at(RequestedTime wanted, Predicate<DdlOperation> relevant) throws IOException {
        BsonTimestamp time = RestorePoint.select(archive, Optional.of(wanted)).time();
        return excludePending(
                time, operationsNear(time).stream().filter(relevant).toList());
    }

    /** Returns the point before the operation that started, or had its change event, at a time. */
    public RestorePoint before(BsonTimestamp id) throws IOException {
        List<DdlOperation> operations = operationsNear(id);
        DdlOperation chosen = operations.stream()
                .filter(operation ->
                        operation.start().equals(id) || operation.event().equals(Optional.of(id)))
                .findFirst()
                .orElseThrow(() -> new BackupException("No DDL operation has the time " + describe(id)
                        + ". List them with 'ostraka backup --list-ddl'."));
        BsonTimestamp time = timeBefore(chosen).orElseThrow(() -> notCovered(chosen));
        reporter.result("Stopping before " + chosen);
        return excludePending(time, operations);
    }

    private RestorePoint excludePending(BsonTimestamp wanted, List<DdlOperation> operations) throws IOException {
        BsonTimestamp time = wanted;
        for (DdlOperation operation : operations.reversed()) {
            // A backup that lies wholly inside an operation must remain restorable.
            if (operation.isPendingAt(time)
                    && (operation.event().isPresent() || timeBefore(operation).isPresent())) {
                BsonTimestamp earlier = timeBefore(operation).orElseThrow(() -> notCovered(operation));
                reporter.warn(operation + " was running at " + describe(time) + ". Stopping before it, at "
                        + describe(earlier) + "; writes between these times are not restored.");
                time = earlier;
            }
        }
        return RestorePoint.select(archive, Optional.of(new RequestedTime.ClusterTime(time)));
    }

    private Optional<BsonTimestamp> timeBefore(DdlOperation operation) {
        return Optional.of(new BsonTimestamp(operation.start().getValue() - 1))
                .filter(time -> operation.startArchived()
                        && backups.stream().anyMatch(backup -> backup.range().overlaps(new TimeRange(time, time))));
    }

    private String describe(BsonTimestamp time) {
        return TimeScale.near(time, backups).describe(time);
    }

    private BackupException notCovered(DdlOperation operation) {
        return new BackupException("Cannot stop before " + operation
                + ": no backup covers its start. Restore an older backup"
                + operation
                        .event()
                        .map(event -> ", or include the operation with a --time from " + describe(event))
                        .orElse("")
                + ".");
    }

    private List<DdlOperation> operationsNear(BsonTimestamp time) {
        TimeRange near =
                new TimeRange(new BsonTimestamp(time.getValue() - NEARBY), new BsonTimestamp(time.getValue() + NEARBY));
        return DdlHistory.read(
                backups.stream().filter(backup -> backup.range().overlaps(near)).toList(),
                error -> reporter.warn("Cannot read all DDL operations: " + error.getMessage()));
    }
}
