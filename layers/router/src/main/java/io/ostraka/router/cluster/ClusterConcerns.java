package io.ostraka.router.cluster;

import io.ostraka.command.admin.ConcernDefaults;
import io.ostraka.command.dispatch.DefaultConcerns;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.router.gather.ClusterServices;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * Caches the cluster's default concerns from their first use, and reloads them every ten seconds. A failed reload keeps
 * the cached ones. Thread-safe.
 */
public final class ClusterConcerns implements DefaultConcerns {
    /** How long what the config servers said is believed. */
    private static final long FRESH_NANOS = 10_000_000_000L;

    /** How long the first request waits for them. */
    private static final long ANSWERS_MILLIS = 2_000;

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    private record Known(
            Optional<RawDocument> read, Optional<RawDocument> write, long atNanos, BsonTimestamp updated) {}

    private final ClusterServices services;

    private volatile Known known;
    private volatile boolean loaded;
    private volatile boolean readyForWrites;

    public ClusterConcerns(ClusterServices services) {
        this.services = services;
    }

    /** Takes what the config servers show of them. */
    synchronized void take(BsonDocument shown) {
        BsonTimestamp updated = shown.getTimestamp("updateOpTime", new BsonTimestamp());
        // A late reply must not replace newer defaults. An expired copy is always replaced, as after a restore.
        if (known != null && !isExpired(known) && updated.compareTo(known.updated) < 0) {
            return;
        }
        ConcernDefaults set = new ConcernDefaults(set(shown, "defaultReadConcern"), set(shown, "defaultWriteConcern"));
        known = new Known(set.ofReads(), set.ofWrites(), services.clock().nanos(), updated);
        loaded = true;
        readyForWrites = true;
    }

    private static Optional<BsonDocument> set(BsonDocument shown, String name) {
        return new BsonString("global").equals(shown.get(name + "Source"))
                ? Optional.of(shown.getDocument(name))
                : Optional.empty();
    }

    private void ask() {
        Operation operation =
                Operation.ofProcess("getDefaultRWConcern", "admin", Deadline.in(services.clock(), ANSWERS_MILLIS));
        try {
            // A secondary's defaults can be older than known ones, so they serve only a new router.
            BsonDocument request = new BsonDocument("getDefaultRWConcern", new BsonInt32(1));
            if (loaded) {
                BsonDocument reply = services.config().ask(request, operation);
                // This throws if the config servers were emptied, and have therefore lost the defaults.
                services.shards().refreshIfLoaded(operation);
                take(reply);
            } else {
                take(services.config().askAnyMember(request, 0, _ -> true, operation));
            }

        } catch (CommandException unanswered) {
            synchronized (this) {
                if (known == null) {
                    known = new Known(
                            Optional.empty(),
                            Optional.empty(),
                            services.clock().nanos() - FRESH_NANOS,
                            new BsonTimestamp());
                }
            }
        }
    }

    private boolean isExpired(Known cached) {
        return services.clock().nanos() - cached.atNanos >= FRESH_NANOS;
    }

    private Known known() {
        if (known == null) {
            ask();
        }
        return known;
    }

    /** Reloads the defaults if that is due. Called every second, so that an idle router also follows changes. */
    public void refreshIfExpired() {
        if (known != null && isExpired(known)) {
            ask();
        }
    }

    @Override
    public void awaitLoaded(Supplier<Operation> waiter) {
        if (readyForWrites) {
            return;
        }
        Operation operation = waiter.get();
        Deadline deadline = Deadline.in(services.clock(), Timeouts.CONFIG_SERVERS.millis());
        while (!tryFirstLoad()) {
            if (deadline.hasPassed()) {
                throw ErrorCode.CONFIG_SERVER_UNREACHABLE.because(
                        "Cannot read the default write concern from the config servers. Check that a majority of them is running.");
            }
            operation.sleep(RETRY_INTERVAL);
        }
    }

    /** A router that already knows its shards must keep accepting writes while the config servers are down. */
    private boolean tryFirstLoad() {
        boolean canRoute = !services.shards().cached().isEmpty();
        ask();
        if (canRoute) {
            readyForWrites = true;
        }
        return readyForWrites;
    }

    @Override
    public Optional<RawDocument> write() {
        return known().write;
    }

    @Override
    public Optional<RawDocument> read() {
        return known().read;
    }
}
