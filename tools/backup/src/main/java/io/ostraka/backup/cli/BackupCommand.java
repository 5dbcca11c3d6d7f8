package io.ostraka.backup.cli;

import com.mongodb.MongoClientSettings;
import com.mongodb.MongoTimeoutException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.connection.ServerDescription;
import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.ArchiveVerifier;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.capture.BackupJob;
import io.ostraka.backup.ddl.DdlHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ostraka backup}. */
@Command(
        name = "ostraka backup",
        sortOptions = false,
        usageHelpWidth = 110,
        customSynopsis = {
            "ostraka backup --uri URI --to DIR [--follow] [OPTION ...]",
            "       ostraka backup --verify DIR",
            "       ostraka backup --list-ddl DIR"
        },
        description = "%nTakes an online, incremental backup of a cluster or replica set at one cluster time.%n"
                + "DIR is a directory or s3://BUCKET/PREFIX.%n")
@NullMarked
final class BackupCommand implements ToolCommand {
    /** Well within the lease of an hour, which each poll renews. */
    private static final int MAX_POLL_SECONDS = 600;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Option(
            names = "--to",
            paramLabel = "DIR",
            description = "The backup directory. Files that it has are not copied again.")
    private @Nullable String to;

    @Mixin
    private StorageOptions storage = new StorageOptions();

    @Option(names = "--follow", description = "Archive all later writes until stopped, for restores to any time.")
    private boolean follow;

    @Option(names = "--network-only", description = "Download all files, even from servers on this host.")
    private boolean networkOnly;

    @Option(
            names = "--interval",
            paramLabel = "SECONDS",
            description = "With --follow, start a new backup this often (default: 86400).")
    private @Nullable Integer interval;

    @Option(
            names = "--poll",
            paramLabel = "SECONDS",
            description = "With --follow, archive new writes this often (default: 1).")
    private @Nullable Integer poll;

    @Option(
            names = "--keep",
            paramLabel = "N",
            description = "After each backup, delete all but the newest N (default: keep all).")
    private @Nullable Integer keep;

    @Option(
            names = "--max-lag",
            paramLabel = "MB",
            description = "The unarchived writes that each member keeps (default: 4096).")
    private @Nullable Integer maxLag;

    @Option(
            names = "--verify",
            paramLabel = "DIR",
            description = "Check every backup in a directory and list the times it covers.")
    private @Nullable String verify;

    @Option(
            names = "--list-ddl",
            paramLabel = "DIR",
            description = "List the archived DDL operations, with their times for 'ostraka restore --before'.")
    private @Nullable String listDdl;

    @Override
    public Optional<String> problem() {
        List<Integer> numbers =
                Stream.of(interval, poll, keep, maxLag).filter(Objects::nonNull).toList();
        if (verify != null || listDdl != null) {
            return (verify == null || listDdl == null)
                            && connection.isEmpty()
                            && to == null
                            && !follow
                            && !networkOnly
                            && numbers.isEmpty()
                    ? storage.problem(location())
                    : Optional.of((verify != null ? "--verify" : "--list-ddl")
                            + " takes no other option than --endpoint and --encryptionKeyFile");
        }
        if (numbers.stream().anyMatch(number -> number < 1)) {
            return Optional.of("--interval, --poll, --keep and --max-lag must be at least 1");
        }
        if (poll != null && poll > MAX_POLL_SECONDS) {
            return Optional.of("--poll must be at most " + MAX_POLL_SECONDS);
        }
        if ((interval != null || poll != null) && !follow) {
            return Optional.of((interval != null ? "--interval" : "--poll") + " needs --follow");
        }
        return to == null
                ? Optional.of("--to is required")
                : connection.problem().or(() -> storage.problem(location()));
    }

    private String location() {
        return Objects.requireNonNull(verify != null ? verify : listDdl != null ? listDdl : to);
    }

    @Override
    public void execute(Reporter reporter, CompletableFuture<?> stop) throws IOException {
        Duration outageTimeout = follow ? Duration.ofHours(1) : StorageOptions.OUTAGE_TIMEOUT;
        try (Archive archive = storage.open(location(), outageTimeout, reporter)) {
            if (verify != null) {
                new ArchiveVerifier(archive, reporter).verifyAll();
            } else if (listDdl != null) {
                DdlHistory.list(archive, reporter);
            } else {
                backUp(archive, outageTimeout, reporter, stop);
            }
        }
    }

    private void backUp(Archive archive, Duration outageTimeout, Reporter reporter, CompletableFuture<?> stop)
            throws IOException {
        BackupJob.Settings settings = new BackupJob.Settings(
                follow,
                interval == null ? Duration.ofDays(1) : Duration.ofSeconds(interval),
                Duration.ofSeconds(poll == null ? 1 : poll),
                keep == null ? Integer.MAX_VALUE : keep,
                (maxLag == null ? 4096L : maxLag.longValue()) << 20,
                networkOnly,
                outageTimeout);
        MongoClientSettings clientSettings = connection.settings();
        try (MongoClient client = MongoClients.create(clientSettings)) {
            try {
                new BackupJob(
                                client,
                                ConnectionOptions.secondaryConnector(clientSettings),
                                archive,
                                settings,
                                stop,
                                reporter)
                        .run();
            } catch (MongoTimeoutException e) {
                List<ServerDescription> servers = client.getClusterDescription().getServerDescriptions();
                if (servers.isEmpty() || servers.stream().anyMatch(ServerDescription::isOk)) {
                    throw e;
                }
                throw new BackupException(
                        servers.stream()
                                .map(BackupCommand::describeFailure)
                                .collect(Collectors.joining(
                                        ", ",
                                        "Cannot reach ",
                                        ". Check the URI, the TLS options and that the servers are running.")),
                        e);
            }
        }
    }

    /** Names an unreachable server and the innermost cause. */
    private static String describeFailure(ServerDescription server) {
        String reason = "no reply";
        for (Throwable cause = server.getException(); cause != null; cause = cause.getCause()) {
            reason = Objects.requireNonNullElse(cause.getMessage(), reason);
        }
        return server.getAddress() + " (" + reason + ")";
    }
}
