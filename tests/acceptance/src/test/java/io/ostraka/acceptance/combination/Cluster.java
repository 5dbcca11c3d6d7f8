package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.brief;
import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.process.MemberProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** Sends a run's commands, through its routers in turn or to its only replica set, and records those that change something. */
final class Cluster implements AutoCloseable {
    private static final Duration TIMEOUT = Connections.TIMEOUT;
    private static final long FIRST_POLL_NANOS = 2_000_000;
    private static final long LAST_POLL_NANOS = 500_000_000;

    /** The errors by which a command declines a combination. It must then have changed nothing. */
    private static final Set<ErrorCode> REFUSALS = Set.of(
            ErrorCode.BAD_VALUE,
            ErrorCode.CANNOT_CREATE_INDEX,
            ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW,
            ErrorCode.ILLEGAL_OPERATION,
            ErrorCode.INDEX_OPTIONS_CONFLICT,
            ErrorCode.INVALID_OPTIONS,
            ErrorCode.NAMESPACE_NOT_SHARDED,
            ErrorCode.RESHARD_COLLECTION_IN_PROGRESS,
            ErrorCode.TOO_FEW_SPLIT_POINTS);

    private final Deployment deployment;
    private final Setup setup;
    private final Transcript transcript;
    private final Connections connections;
    private final AtomicInteger turn = new AtomicInteger();
    private long transactions;
    private volatile List<String> routers;
    private long lastReplicaSetTime;

    /** Its application name lets it read and maintain members while the shards reject other direct clients. */
    Cluster(Deployment deployment, Setup setup, Transcript transcript) {
        this(deployment, setup, transcript, Optional.of("directShardOperations"));
    }

    private Cluster(Deployment deployment, Setup setup, Transcript transcript, Optional<String> application) {
        this.deployment = deployment;
        this.setup = setup;
        this.transcript = transcript;
        connections = new Connections(deployment, application);
        routers = deployment.routers();
    }

    /** Returns another client that has no application name. The caller closes it. */
    Cluster asOrdinaryClient() {
        return new Cluster(deployment, setup, transcript, Optional.empty());
    }

    Deployment deployment() {
        return deployment;
    }

    Setup setup() {
        return setup;
    }

    Transcript transcript() {
        return transcript;
    }

    /** Returns the application's next address. */
    String router() {
        return hasRouters() ? routers.get(turn.incrementAndGet() % routers.size()) : primary(Deployment.FIRST_SHARD);
    }

    boolean hasRouters() {
        return !routers.isEmpty();
    }

    /** Sends later commands to the routers that the deployment has started since. */
    void switchToRouters() {
        lastReplicaSetTime =
                query("admin", json("{ping: 1}")).getTimestamp("operationTime").getValue();
        routers = deployment.routers();
    }

    /** Whether an event of this cluster time precedes the switch to the routers. */
    boolean precedesRouters(long time) {
        return time <= lastReplicaSetTime;
    }

    /** Applies the setup's cluster-wide settings. */
    void configureSharding() {
        query("admin", json("{balancerStop: 1}"));
        shards().forEach(shard -> Residency.assignZone(this, shard));
        if (setup.splitsEarly()) {
            ChunkActions.setChunkSize(this, setup.scale().chunkMegabytes());
        }
    }

    /** Sets the parameters that a member forgets when it restarts. */
    void configure(MemberProcess member) {
        if (Residency.applies(this)) {
            query(member.address(), "admin", json("{profile: 0, slowms: 0}"));
        }
        if (setup.ingestsSmallRanges()) {
            member.member().engine().files().setMinTableBytes(0);
        }
        query(
                member.address(),
                "admin",
                json(
                        "{setParameter: 1, maxConcurrentMigrations: 4, ttlMonitorSleepSecs: 1, orphanCleanupDelaySecs: %d, minSnapshotHistoryWindowInSeconds: %d}",
                        setup.cleanup().orphanDelaySeconds(), setup.cleanup().historySeconds()));
    }

    /** Returns the names of the current shards. */
    List<String> shards() {
        if (!hasRouters()) {
            return List.of(Deployment.FIRST_SHARD);
        }
        return read("config", json("{find: 'shards', sort: {_id: 1}}")).stream()
                .map(shard -> shard.getString("_id").getValue())
                .toList();
    }

    /** Waits for a replica set's primary, and returns its address. */
    String primary(String replicaSet) {
        Supplier<Optional<String>> find = () -> deployment.members(replicaSet).stream()
                .filter(process -> process.member().isLeader())
                .map(MemberProcess::address)
                .findFirst();
        List<String> found = new ArrayList<>();
        await("a primary of " + replicaSet, () -> find.get().map(found::add).isPresent());
        return found.getFirst();
    }

    BsonDocument send(String address, String database, BsonDocument command) {
        return connections.send(address, database, command);
    }

    /** Sends a command that is safe to repeat, also after a failover. */
    BsonDocument query(String address, String database, BsonDocument command) {
        return retrying(() -> send(address, database, command));
    }

    BsonDocument query(String database, BsonDocument command) {
        return query(router(), database, command);
    }

    List<BsonDocument> read(String database, BsonDocument command) {
        return read(router(), database, command);
    }

    /** Returns all documents of a command's cursor. */
    List<BsonDocument> read(String address, String database, BsonDocument command) {
        return retrying(() -> {
            Cursor cursor = new Cursor(this, address, send(address, database, command));
            while (cursor.isOpen()) {
                cursor.fetch(new BsonDocument());
            }
            return cursor.documents();
        });
    }

    private <T> T retrying(Supplier<T> call) {
        long end = deployment.clock().nanos() + TIMEOUT.toNanos();
        while (true) {
            try {
                return call.get();
            } catch (CommandException error) {
                if (error.code().kind() != ErrorCode.Kind.FAILOVER
                        || deployment.clock().nanos() - end > 0) {
                    throw error;
                }
                deployment.clock().pause(LAST_POLL_NANOS / 10);
            }
        }
    }

    /** Sends a change once, and records it. A write error is thrown. */
    BsonDocument change(String address, String database, BsonDocument command) {
        String place = routers.contains(address) ? database : database + " at " + address;
        int line = transcript.add(place + " " + brief(command));
        try {
            BsonDocument reply = send(address, database, command);
            if (reply.containsKey("writeErrors")) {
                BsonDocument first = reply.getArray("writeErrors").getFirst().asDocument();
                throw ErrorCode.of(first.getNumber("code").intValue())
                        .orElseThrow()
                        .because("%s", first.get("errmsg", first));
            }
            transcript.succeeded(command.getFirstKey());
            return reply;
        } catch (CommandException error) {
            transcript.failed(line, error);
            throw error;
        }
    }

    BsonDocument change(String database, BsonDocument command) {
        return change(router(), database, command);
    }

    BsonDocument admin(BsonDocument command) {
        return change("admin", command);
    }

    /** Sends a retryable write until its result is known. */
    BsonDocument write(String database, BsonDocument command) {
        String address = router();
        command.putAll(nextTransaction());
        return retrying(() -> change(address, database, command));
    }

    /** Returns the {@code lsid} and the next {@code txnNumber} of the run's only session. */
    BsonDocument nextTransaction() {
        return json("{lsid: {id: %s}}", new BsonBinary(new UUID(0x4000, Long.MIN_VALUE)))
                .append("txnNumber", new BsonInt64(++transactions));
    }

    /** Returns false if the cluster declines a change, for a usual reason or one of the given ones. */
    boolean attempt(String database, BsonDocument command, ErrorCode... refusals) {
        return attempt(router(), database, command, refusals);
    }

    boolean attempt(String address, String database, BsonDocument command, ErrorCode... refusals) {
        try {
            change(address, database, command);
            return true;
        } catch (CommandException error) {
            if (REFUSALS.contains(error.code()) || List.of(refusals).contains(error.code())) {
                return false;
            }
            throw error;
        }
    }

    /** Returns a sharded or moved collection's entry in {@code config.collections}. */
    Optional<BsonDocument> tracked(Slot slot) {
        return read("config", json("{find: 'collections', filter: {_id: '%s'}}", slot)).stream()
                .findFirst();
    }

    /** Returns a collection's chunks in the order of their keys. */
    List<BsonDocument> chunks(Slot slot) {
        return tracked(slot)
                .map(entry ->
                        read("config", json("{find: 'chunks', filter: {uuid: %s}, sort: {min: 1}}", entry.get("uuid"))))
                .orElse(List.of());
    }

    /** Waits until no shard has documents in one of its collections of pending work. */
    void awaitNone(String... collections) {
        for (String shard : shards()) {
            for (String collection : collections) {
                BsonDocument find =
                        new BsonDocument("find", new BsonString(collection)).append("limit", new BsonInt64(1));
                await(
                        "an empty config." + collection + " on " + shard,
                        () -> read(primary(shard), "config", find).isEmpty());
            }
        }
    }

    void await(String expected, BooleanSupplier condition) {
        eventually(() -> {
            if (!condition.getAsBoolean()) {
                throw new AssertionError("Timed out waiting for " + expected);
            }
        });
    }

    /** Repeats assertions until they hold. */
    void eventually(Runnable assertions) {
        long end = deployment.clock().nanos() + TIMEOUT.toNanos();
        for (long pause = FIRST_POLL_NANOS; ; pause = Math.min(pause + pause / 2, LAST_POLL_NANOS)) {
            try {
                assertions.run();
                return;
            } catch (AssertionError failure) {
                if (deployment.clock().nanos() - end > 0) {
                    throw failure;
                }
                deployment.clock().pause(pause);
            }
        }
    }

    /** Closes the connections, as a driver does after a restart. Later commands open new ones. */
    @Override
    public void close() {
        connections.close();
    }
}
