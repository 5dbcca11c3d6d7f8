package io.ostraka.backup.cli;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.backup.restore.NewHosts;
import io.ostraka.backup.restore.RestoreJob;
import io.ostraka.backup.restore.RestorePlanner;
import io.ostraka.backup.restore.RestorePoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ostraka restore}. */
@Command(
        name = "ostraka restore",
        sortOptions = false,
        usageHelpWidth = 110,
        customSynopsis =
                "ostraka restore --from DIR [--to DIR] [--time T | --before T] [--start-on HOSTS | --host SET=HOST:PORT ...]",
        description = "%nBuilds new data directories from a backup, and prints the commands that start them.%n")
@NullMarked
final class RestoreCommand implements ToolCommand {
    @Option(
            names = "--from",
            paramLabel = "DIR",
            required = true,
            description = "The backup directory, or s3://BUCKET/PREFIX.")
    private @Nullable String from;

    @Mixin
    private StorageOptions storage = new StorageOptions();

    @Option(names = "--to", paramLabel = "DIR", description = "An empty or new directory (default: ${DEFAULT-VALUE}).")
    private Path to = Path.of("restored");

    @Option(
            names = "--time",
            paramLabel = "T",
            description =
                    "A time such as 2030-01-31T12:00:00Z, or a cluster time as SECONDS:INCREMENT (default: the latest).")
    private @Nullable RequestedTime time;

    @Option(
            names = "--before",
            paramLabel = "T",
            description = "Stop before the DDL operation with this SECONDS:INCREMENT in 'ostraka backup --list-ddl'.")
    private @Nullable RequestedTime before;

    @Option(
            names = "--host",
            paramLabel = "SET=HOST:PORT",
            description = "The new address of each replica set of a sharded cluster. Not needed for 'ostraka cluster'.")
    private Map<String, String> hosts = new LinkedHashMap<>();

    @Option(
            names = "--start-on",
            paramLabel = "HOST[:PORT]",
            split = ",",
            description =
                    "Build one directory for each of these hosts of 'ostraka start', from a sharded cluster's backup.")
    private List<String> startOn = new ArrayList<>();

    @Option(
            names = "--zones",
            paramLabel = "HOST=A,B",
            description = "The zones of a host of --start-on. If the original hosts had zones, give it for each host.")
    private List<String> zones = new ArrayList<>();

    @Option(
            names = "--only",
            paramLabel = "NAME",
            description = "Restore only this replica set, or this host of --start-on. Repeatable.")
    private Set<String> only = new LinkedHashSet<>();

    @Override
    public Optional<String> problem() {
        if (before != null && (time != null || !(before instanceof RequestedTime.ClusterTime))) {
            return Optional.of("--before needs a cluster time as SECONDS:INCREMENT, and excludes --time");
        }
        if (!zones.isEmpty() && startOn.isEmpty()) {
            return Optional.of("--zones needs --start-on");
        }
        if (!startOn.isEmpty() && !hosts.isEmpty()) {
            return Optional.of("--start-on excludes --host");
        }
        return !only.isEmpty() && ((before == null && time == null) || (hosts.isEmpty() && startOn.isEmpty()))
                ? Optional.of(
                        "--only needs the same --host options and --time on every host, or the same --start-on and --time")
                : storage.problem(Objects.requireNonNull(from));
    }

    @Override
    public void execute(Reporter reporter, CompletableFuture<?> stop) throws IOException {
        NewHosts newHosts = NewHosts.parse(startOn, zones);
        try (Archive archive = storage.open(Objects.requireNonNull(from), StorageOptions.OUTAGE_TIMEOUT, reporter)) {
            new RestoreJob(archive, point(archive, reporter), hosts, newHosts, only, reporter).run(to);
        }
    }

    private RestorePoint point(Archive archive, Reporter reporter) throws IOException {
        if (before instanceof RequestedTime.ClusterTime(var id)) {
            return new RestorePlanner(archive, reporter).before(id);
        }
        return time != null
                ? new RestorePlanner(archive, reporter).at(time)
                : RestorePoint.select(archive, Optional.empty());
    }
}
