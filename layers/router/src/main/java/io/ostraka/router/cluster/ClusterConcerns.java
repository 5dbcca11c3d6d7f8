package io.ostraka.router.cluster;

import io.ostraka.command.admin.ConcernDefaults;
import io.ostraka.command.dispatch.DefaultConcerns;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.gather.ClusterServices;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * The default concerns of a cluster, as the config servers keep them. Those that this router has set count at once; those that
 * another one has set, ten seconds later at most. Where the config servers do not answer, what they last said goes on. Safe
 * for many threads.
 */
public final class ClusterConcerns implements DefaultConcerns {
    /** How long what the config servers said is believed. */
    private static final long FRESH_NANOS = 10_000_000_000L;

    /** How long the first request waits for them. */
    private static final long ANSWERS_MILLIS = 2_000;

    private record Known(Optional<RawDocument> read, Optional<RawDocument> write, long atNanos) {}

    private final ClusterServices services;
    private final AtomicBoolean asking = new AtomicBoolean();
    private volatile Known known;

    public ClusterConcerns(ClusterServices services) {
        this.services = services;
    }

    /** Takes what the config servers show of them. */
    void take(BsonDocument shown) {
        ConcernDefaults set = new ConcernDefaults(set(shown, "defaultReadConcern"), set(shown, "defaultWriteConcern"));
        known = new Known(set.ofReads(), set.ofWrites(), services.clock().nanos());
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
            take(services.config().ask(new BsonDocument("getDefaultRWConcern", new BsonInt32(1)), operation));
        } catch (CommandException unanswered) {
            Known last = known;
            known = new Known(
                    last == null ? Optional.empty() : last.read,
                    last == null ? Optional.empty() : last.write,
                    services.clock().nanos());
        }
    }

    private Known known() {
        Known last = known;
        if (last == null) {
            ask();
            return known;
        }
        boolean old = services.clock().nanos() - last.atNanos >= FRESH_NANOS;
        if (old && asking.compareAndSet(false, true)) {
            services.threads().aside("asking for the default concerns", () -> {
                try {
                    ask();
                } finally {
                    asking.set(false);
                }
            });
        }
        return last;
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
