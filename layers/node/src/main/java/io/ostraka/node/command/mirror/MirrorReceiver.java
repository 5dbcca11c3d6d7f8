package io.ostraka.node.command.mirror;

import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.AccessControl;
import io.ostraka.command.dispatch.Admission;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.SlowOperations;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.time.Clock;
import io.ostraka.node.view.Snapshots;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.message.Reply;
import io.ostraka.wire.server.RequestHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Runs mirrored reads on a secondary. They take the path of a client's read, so that its code gets compiled, but through a dispatcher
 * of their own: it runs no scripts, and nothing reports its statistics. Thread-safe.
 */
@NullMarked
public final class MirrorReceiver {
    static final String COMMAND = "_ostrakaMirror";
    static final String LIMIT = "limitMillis";

    /** The primary's applied time. */
    static final String APPLIED = "applied";

    /** Asks for more reads. */
    static final String COLD = "cold";

    /** A process is warm after this many requests of clients or the primary, or this much time in mirrored reads. */
    private static final long WARM_READS = 50_000;

    private static final long WARM_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Snapshots snapshots;
    private final MirroredReads counters;
    private final Operations clients;
    private final CursorRegistry cursors;
    private final Dispatcher dispatcher;
    private final Clock clock;
    private final AtomicLong nanos = new AtomicLong();
    private long awaitedTime;
    private long awaitedSinceNanos;

    /** @param clients the operations that mirrored reads must not delay */
    public MirrorReceiver(
            Snapshots snapshots,
            ClusterTimeSource time,
            Clock clock,
            MirroredReads counters,
            CommandTable table,
            Operations clients,
            CursorRegistry cursors) {
        this.snapshots = snapshots;
        this.counters = counters;
        this.clients = clients;
        this.cursors = cursors;
        this.clock = clock;
        dispatcher = new Dispatcher(
                table,
                AccessControl.OPEN,
                time,
                clock,
                new Operations(),
                new SlowOperations(Integer.MAX_VALUE, () -> 1),
                Admission.standard(),
                _ -> {});
    }

    /** Returns a handler that takes the mirrored reads of cluster members, and passes all other requests on. */
    public RequestHandler before(RequestHandler others) {
        return (message, client, killed) ->
                client.ofCluster() && COMMAND.equals(message.body().firstName())
                        ? run(message, client, killed)
                        : others.run(message, client, killed);
    }

    private Reply run(Message message, Client client, CompletableFuture<CommandException> killed) {
        RawDocument request = message.body();
        if (!isLagging(request.get(APPLIED).asTimestamp())
                && clients.all().stream().noneMatch(MirrorReceiver::isQueued)) {
            RawDocument query = request.find(COMMAND).document();
            MirroredQuery.sanitized(query).ifPresent(read -> {
                long start = clock.nanos();
                RawDocument command = limited(read, String.valueOf(query.firstName()))
                        .value("maxTimeMS", request.find(LIMIT))
                        .element(query.find("$db"))
                        .build();
                closeCursor(dispatcher
                        .run(Message.of(message.requestId(), command), client, killed)
                        .said());
                nanos.addAndGet(clock.nanos() - start);
                counters.countProcessed();
            });
        }
        RawBuilder reply = new RawBuilder().put("ok", 1.0);
        return Reply.of(
                (counters.served() < WARM_READS && nanos.get() < WARM_NANOS ? reply.put(COLD, true) : reply).build());
    }

    /** Whether this member has not applied what the primary had applied a second ago. Times alone would mislead after an idle period. */
    private synchronized boolean isLagging(BsonTimestamp primary) {
        if (Long.compareUnsigned(snapshots.time(), awaitedTime) >= 0) {
            awaitedTime = primary.getValue();
            awaitedSinceNanos = clock.nanos();
        }
        return clock.nanos() - awaitedSinceNanos > MAX_LAG_NANOS;
    }

    private static boolean isQueued(Operation operation) {
        return operation.waits().current().isPresent();
    }

    /** The comment keeps the read out of the statistics of indexes, collections and shard keys. */
    private static RawBuilder limited(RawBuilder read, String command) {
        if (command.equals("find")) {
            read.put("singleBatch", true).put("allowDiskUse", false);
        } else if (command.equals("aggregate")) {
            read.openDocument("cursor").close().put("allowDiskUse", false);
        }
        return read.put("comment", Operation.ANALYSIS_COMMENT)
                .openDocument("$readPreference")
                .put("mode", "secondaryPreferred")
                .close();
    }

    private void closeCursor(RawDocument reply) {
        RawCursor cursor = reply.find("cursor");
        if (cursor != null) {
            var _ = cursors.kill(cursor.document().find("id").int64());
        }
    }
}
