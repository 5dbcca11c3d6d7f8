package io.ostraka.backup.capture;

import com.mongodb.MongoConnectionPoolClearedException;
import com.mongodb.MongoException;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoSocketException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Parallel;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.spec.BackupSpecs;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.ErrorLabels;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Sends backup commands to a router or replica set, and retries them during failovers. Thread-safe. */
@NullMarked
final class Deployment {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);
    private static final long BEST_EFFORT_TIMEOUT_SECONDS = 3;
    private static final int RENEWALS_PER_LEASE = 5;
    private static final long MAX_POLL_BYTES = 512 << 20;

    private final MongoDatabase admin;
    private final BackupJob.Settings settings;
    private final CompletableFuture<?> stop;
    private final Reporter reporter;

    /** The shards of each lease. None may expire while another is downloaded. */
    private final Map<UUID, List<String>> leases = new ConcurrentHashMap<>();

    /** A wrong address or certificate fails at once. Only a deployment that has replied is waited for. */
    private volatile boolean reached;

    Deployment(MongoClient client, BackupJob.Settings settings, CompletableFuture<?> stop, Reporter reporter) {
        admin = client.getDatabase("admin");
        this.settings = settings;
        this.stop = stop;
        this.reporter = reporter;
    }

    /** Returns the shard name of each replica set, the config servers first. */
    List<String> shards() {
        BsonDocument reply = run(Manifest.UNSHARDED, new BsonDocument(BackupSpecs.TOPOLOGY.name(), new BsonInt32(1)));
        reached = true;
        if (reply.getBoolean("clusterMember", BsonBoolean.FALSE).getValue()) {
            throw new BackupException(
                    "The server is a shard or config server. Connect to a router to back up its cluster.");
        }
        return reply.containsKey("shards")
                ? reply.getArray("shards").stream()
                        .map(name -> name.asString().getValue())
                        .toList()
                : List.of(Manifest.UNSHARDED);
    }

    /** Returns the server's {@code --tlsMode}, unless a custom role does not allow reading it. */
    Optional<String> tlsMode() {
        BsonDocument command = new BsonDocument("getParameter", new BsonInt32(1)).append("tlsMode", new BsonInt32(1));
        try {
            return Optional.of(
                    run(Manifest.UNSHARDED, command).getString("tlsMode").getValue());
        } catch (MongoException e) {
            if (is(e, ErrorCode.UNAUTHORIZED)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    static BsonDocument command(CommandSpec<?> spec, UUID lease) {
        return new BsonDocument(spec.name(), new BsonBinary(lease));
    }

    BsonDocument leaseCommand(UUID lease) {
        return command(BackupSpecs.LEASE, lease)
                .append("seconds", new BsonInt64(settings.leaseDuration().toSeconds()))
                .append("maxBytes", new BsonInt64(settings.maxLagBytes()));
    }

    /** Limits the log that one poll archives, because the servers count it against the lag limit until the next poll. */
    long maxPollBytes() {
        return Math.min(MAX_POLL_BYTES, settings.maxLagBytes() / 2);
    }

    /** Includes a lease in {@link #whileRenewing} until it is released. */
    void hold(List<String> shards, UUID lease) {
        leases.put(lease, shards);
    }

    /** Runs a download, which can outlast a lease, and renews all leases of this job meanwhile. */
    void whileRenewing(Runnable download) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        Duration interval = settings.leaseDuration().dividedBy(RENEWALS_PER_LEASE);
        Thread.ofVirtual().name("backup-lease").start(() -> {
            while (!await(done, interval)) {
                leases.forEach((held, holders) -> Parallel.forEach(holders, shard -> renew(shard, held)));
            }
        });
        try {
            download.run();
        } finally {
            done.complete(true);
        }
    }

    /** The offset 0 discards nothing, and does not recreate a released lease. */
    private void renew(String shard, UUID lease) {
        try {
            admin.runCommand(addressed(shard, leaseCommand(lease).append("from", new BsonInt64(0))));
        } catch (MongoException failed) {
            // The download reports a lease that has expired.
        }
    }

    void release(String shard, UUID lease) {
        leases.remove(lease);
        try {
            admin.withTimeout(BEST_EFFORT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .runCommand(addressed(shard, leaseCommand(lease).append("seconds", new BsonInt64(0))));
        } catch (MongoException unreachable) {
            // The lease expires by itself.
        }
    }

    /** Lets the deployment export how far it is backed up. A failure does not affect the backup. */
    void reportProgress(Manifest manifest, Manifest oldest) {
        BsonDocument command = new BsonDocument(
                        BackupSpecs.PROGRESS.name(), manifest.range().last())
                .append("oldest", oldest.range().first())
                .append("continuous", BsonBoolean.valueOf(settings.follow()));
        try {
            admin.withTimeout(BEST_EFFORT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .runCommand(addressed(manifest.parts().getFirst().shard(), command));
        } catch (MongoException e) {
            reporter.warn("Cannot update the servers' backup metric: " + BackupJob.describe(e));
        }
    }

    /** Returns the bytes in the reply to a read command. */
    static byte[] checkedData(BsonDocument reply) {
        byte[] data = reply.getBinary("data").getData();
        CRC32C crc = new CRC32C();
        crc.update(data);
        if (crc.getValue() != reply.getNumber("crc").longValue()) {
            throw new BackupException("Data was corrupted between the server and this program. Run the backup again.");
        }
        return data;
    }

    BsonDocument run(String shard, BsonDocument command) {
        return run(admin, addressed(shard, command), settings.leaseDuration(), Deployment::isTransient);
    }

    BsonDocument run(
            MongoDatabase server, BsonDocument command, Duration timeout, Predicate<MongoException> retryable) {
        Deadline deadline = Deadline.in(Clock.SYSTEM, timeout.toMillis());
        for (boolean first = true; ; first = false) {
            try {
                return server.runCommand(command, BsonDocument.class);
            } catch (MongoException e) {
                if (!retryable.test(e) && (is(e, ErrorCode.CURSOR_NOT_FOUND) || is(e, ErrorCode.SHARD_NOT_FOUND))) {
                    throw new DiscontinuityException(BackupJob.describe(e), e);
                }
                if (!reached
                        || !retryable.test(e)
                        || deadline.hasPassed()
                        || Thread.currentThread().isInterrupted()
                        || await(stop, RETRY_INTERVAL)) {
                    throw e;
                }
                if (first && isTransient(e)) {
                    reporter.warn("Retrying: " + BackupJob.describe(e));
                }
            }
        }
    }

    private static BsonDocument addressed(String shard, BsonDocument command) {
        return shard.equals(Manifest.UNSHARDED) ? command : command.append("shard", new BsonString(shard));
    }

    static boolean is(MongoException error, ErrorCode code) {
        return ErrorCode.of(error.getCode()).equals(Optional.of(code));
    }

    static boolean isTransient(MongoException error) {
        // The driver wraps every error of a login, including that of a router without its config servers.
        if (error instanceof MongoSecurityException && error.getCause() instanceof MongoException cause) {
            return isTransient(cause);
        }
        return error instanceof MongoSocketException
                || error instanceof MongoTimeoutException
                || error instanceof MongoConnectionPoolClearedException
                || error.hasErrorLabel(ErrorLabels.OVERLOADED)
                || Stream.of(
                                ErrorCode.CONFIG_SERVER_UNREACHABLE,
                                ErrorCode.TEMPORARILY_UNAVAILABLE,
                                ErrorCode.EXCEEDED_MEMORY_LIMIT,
                                ErrorCode.RESOURCE_EXHAUSTED,
                                ErrorCode.NETWORK_TIMEOUT)
                        .anyMatch(code -> is(error, code))
                || ErrorCode.of(error.getCode())
                        .filter(code -> code.kind() == ErrorCode.Kind.FAILOVER)
                        .isPresent();
    }

    /** Returns whether the future completed in time. */
    static boolean await(CompletableFuture<?> future, Duration timeout) {
        try {
            return Clock.SYSTEM.await(future, timeout.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BackupException("The backup was interrupted", e);
        }
    }
}
