package io.ostraka.core.time;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The waits that a user can meet, from which {@code docs/reference/timeouts.md} is generated. A new wait shares an entry if it
 * can, and otherwise one of the existing periods. Polling intervals and the timeouts of background attempts that are retried do
 * not belong here.
 */
@NullMarked
public enum Timeouts {
    ADMISSION(
            Period.MINUTE,
            "[Admission](limits.md#requests-and-connections), a [memory queue](limits.md#memory) that does not advance, or a thread for long computations",
            "`TemporarilyUnavailable`, `ExceededMemoryLimit` or `ExceededTimeLimit`, respectively"),
    STALLED_ADMISSION(
            Period.TEN_SECONDS,
            "Memory, while the queued messages keep others from being read",
            "`ExceededMemoryLimit`"),
    /** Longer than an ordinary failover. */
    STALLED_SHARD(
            Period.TEN_SECONDS,
            "A shard that does not reply, while other requests need the router's resources",
            "`TemporarilyUnavailable`; the request was not sent"),
    FLOW_CONTROL(
            Period.FIVE_SECONDS, "[Flow control](../concepts/replication.md#lagging-members)", "The write proceeds"),
    LOCK(
            Period.FIVE_MINUTES,
            "A lock, also one of a prepared transaction or a [conflicting](ddl.md#conflicts) DDL operation or migration",
            "`LockTimeout`; `ConflictingOperationInProgress` for a migration"),
    /** Short, because the DDL operation ahead of a transaction may be waiting for it, on this shard or another. */
    TRANSACTION_LOCK(
            Period.FIVE_SECONDS,
            "In a transaction: a critical section or a shard's metadata refresh",
            "`LockTimeout`; retry the transaction"),
    PLACEMENT(
            Period.MINUTE,
            "A migration's critical section, or another operation's metadata refresh",
            "`ExceededTimeLimit`"),
    CLUSTER_TIME(Period.HALF_MINUTE, "`afterClusterTime`, or a prepared transaction's outcome", "`ExceededTimeLimit`"),
    SHARED_SNAPSHOT(
            Period.TWO_SECONDS,
            "In a read of several shards with read concern `available`, `allowPartialResults` or a read preference: a prepared transaction's outcome, or a stalled primary",
            "The read continues [without a common snapshot](../concepts/consistency.md#reads-of-several-shards)"),
    SEARCH_BUILD(
            Period.FIVE_SECONDS,
            "A search index that is being built or opened",
            "`TemporarilyUnavailable`; retry when it is `queryable`"),
    SEARCH_CATCH_UP(Period.MINUTE, "A search index that is behind the writes", "`ExceededTimeLimit`"),
    CONFIG_SERVERS(
            Period.HALF_MINUTE,
            "The config servers' reply, also for the defaults that a router's first write needs",
            "`ConfigServerUnreachable`"),
    PRIMARY(
            Period.FIFTEEN_SECONDS,
            "A shard's primary, even with a longer election timeout",
            "`HostUnreachable`, or `ExceededTimeLimit` in a sharding command; retry"),
    /** Long enough for a process to restart. After it, reads with {@code allowPartialResults} skip the shard. */
    RESTART(Period.THREE_SECONDS, "A shard whose members all refuse connections", "`HostUnreachable`; retry"),
    /** Longer than the default lifetime of a transaction that may hold the document. */
    WRITE_RETRIES(
            Period.TWO_MINUTES,
            "A write that the router repeats after conflicts or overload, such as a shard key update or a write to a global index",
            "`WriteConflict`, or the overload error"),
    PREVIOUS_STATEMENT(
            Period.MINUTE, "The previous statement of the same transaction, on a router", "`ExceededTimeLimit`"),
    PREPARE(
            Period.HALF_MINUTE,
            "A transaction's shards to prepare; `transactionLifetimeLimitSeconds` applies if it is longer",
            "`NoSuchTransaction`; raise the parameter for large transactions on slow links"),

    REQUEST_TRANSFER(Period.FIVE_MINUTES, "The next 128 KB of a request", "The connection is closed"),
    REPLY_TRANSFER(Period.TWO_MINUTES, "A client to read the next 128 KB of its reply", "The connection is closed"),
    CONTENDED_TRANSFER(
            Period.FIFTEEN_SECONDS,
            "The next 8 MB of a message, while other requests wait for memory",
            "The connection is closed"),
    UNAUTHENTICATED_TRANSFER(
            Period.TEN_SECONDS, "A whole request or reply, before a required login", "The connection is closed"),
    UNAUTHENTICATED_IDLE(
            Period.FIFTEEN_MINUTES,
            "A remote client's next request, before a required login",
            "The connection is closed"),
    CONNECT(Period.FIVE_SECONDS, "A connection to another process", "`HostUnreachable`"),
    HANDSHAKE(
            Period.HALF_MINUTE,
            "A TLS handshake, or one step of the login between servers. It continues after the request that needed it has failed.",
            "The connection is closed"),
    HEARTBEAT(
            Period.THREE_SECONDS,
            "A silent process's reply to a heartbeat. A process that replies to heartbeats can take any time for a request.",
            "`HostUnreachable`, also if the network queues packets for that long"),
    PEER_PROGRESS(
            Period.HALF_MINUTE,
            "Another process to accept more data",
            "`HostUnreachable`; `OperationFailed` for a member in initial sync, which the primary keeps trying"),

    MEMBERSHIP(
            Period.MINUTE,
            "A new member to accept joining, or an earlier change of members",
            "`OperationFailed`; the primary keeps trying to add the member"),
    MEMBER_STATUS(Period.FIVE_SECONDS, "A member's status", "The member is reported as down"),
    SUCCESSOR(Period.THREE_SECONDS, "A successor, when a primary shuts down", "The primary stops anyway"),

    DDL_OUTAGE(
            Period.HOUR,
            "A DDL operation or migration, if a shard is unavailable at the end of this period; otherwise the wait continues",
            "`MaxTimeMSExpired`, which names the shard; the operation continues"),
    DDL_REJECTED_STEP(
            Period.MINUTE,
            "A DDL step that a shard rejects and that cannot be rolled back",
            "The shard's error; the step is retried"),
    ROUTER_DRAIN(
            Period.FIFTEEN_SECONDS,
            "The requests, cursors and transactions of [load-balanced](../operations/load-balancer.md) clients, when a router stops",
            "`InterruptedAtShutdown`, or a closed connection"),
    KEY_SAMPLE(
            Period.MINUTE,
            "A shard's sample of keys, before resharding",
            "`MaxTimeMSExpired`; lower `numSamplesPerChunk`"),
    BALANCER_STOP(
            Period.FIFTEEN_MINUTES,
            "Running migrations, in `balancerStop`",
            "`MaxTimeMSExpired`; the balancer stays stopped");

    private enum Period {
        TWO_SECONDS(2),
        THREE_SECONDS(3),
        FIVE_SECONDS(5),
        TEN_SECONDS(10),
        FIFTEEN_SECONDS(15),
        HALF_MINUTE(30),
        MINUTE(60),
        TWO_MINUTES(120),
        FIVE_MINUTES(300),
        FIFTEEN_MINUTES(900),
        HOUR(3_600);

        private final long seconds;

        Period(long seconds) {
            this.seconds = seconds;
        }
    }

    private final Period limit;
    private final String waitingFor;
    private final String result;

    Timeouts(Period limit, String waitingFor, String result) {
        this.limit = limit;
        this.waitingFor = waitingFor;
        this.result = result;
    }

    public long seconds() {
        return limit.seconds;
    }

    public long millis() {
        return seconds() * 1_000;
    }

    public long nanos() {
        return seconds() * 1_000_000_000;
    }

    public Duration duration() {
        return Duration.ofSeconds(seconds());
    }

    /** What is waited for, in Markdown. */
    String waitingFor() {
        return waitingFor;
    }

    /** What happens at the limit, in Markdown. */
    String result() {
        return result;
    }
}
