package io.ostraka.wire.replicaset;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Sends a read to two members, returns the first successful reply and cancels the other request. Thread-safe. */
@NullMarked
public final class HedgedReads {
    private static final Set<String> COMMANDS = Set.of(
            "aggregate",
            "collStats",
            "count",
            "dataSize",
            "dbStats",
            "distinct",
            "find",
            "listCollections",
            "listIndexes");

    private final LongAdder requested = new LongAdder();
    private final LongAdder hedged = new LongAdder();
    private final LongAdder wonByHedge = new LongAdder();
    private volatile boolean enabled = true;
    private volatile long timeoutMillis = 150;

    public boolean isEnabled() {
        return enabled;
    }

    public void setEnabled(boolean value) {
        enabled = value;
    }

    /** The time limit of the additional read, which keeps expensive queries from running twice; 0 for none. */
    public long timeoutMillis() {
        return timeoutMillis;
    }

    public void setTimeoutMillis(long millis) {
        timeoutMillis = millis;
    }

    /** Returns whether to hedge a read, and counts it if so. */
    boolean select(ReadPreference preference, RawDocument command) {
        boolean selected = preference.hedge() && enabled && COMMANDS.contains(command.firstName());
        if (selected) {
            requested.increment();
        }
        return selected;
    }

    /** Runs a read on both hosts. An error of the first ends it; an error of the second is ignored. */
    MemberReply run(
            ClusterClient client,
            String first,
            String second,
            String database,
            RawDocument command,
            Operation operation) {
        hedged.increment();
        CompletableFuture<MemberReply> winner = new CompletableFuture<>();
        Operation requests = operation.cancellable();
        for (String host : List.of(first, second)) {
            boolean hedge = host.equals(second);
            long limit = timeoutMillis;
            Operation request = hedge && limit > 0
                    ? requests.task(operation.command(), operation.deadline().atMost(limit))
                    : requests;
            Thread.ofVirtual().name("hedged-read").start(() -> {
                try {
                    RawDocument reply = client.run(host, database, command, request);
                    if (!winner.complete(new MemberReply(host, false, reply))) {
                        client.discard(host, reply);
                    }
                } catch (RuntimeException | Error error) {
                    if (!hedge) {
                        winner.completeExceptionally(error);
                    }
                }
            });
        }
        try {
            MemberReply reply = operation.await(winner);
            if (reply.host().equals(second)) {
                wonByHedge.increment();
            }
            return reply;
        } finally {
            winner.cancel(false);
            requests.kill(ErrorCode.INTERRUPTED.because("The other member of a hedged read replied first"));
        }
    }

    /** Returns {@code serverStatus.hedgingMetrics}. */
    public BsonDocument statistics() {
        return new BsonDocument("numTotalOperations", new BsonInt64(requested.sum()))
                .append("numTotalHedgedOperations", new BsonInt64(hedged.sum()))
                .append("numAdvantageouslyHedgedOperations", new BsonInt64(wonByHedge.sum()));
    }
}
