package io.ostraka.router.remote;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.message.ClusterProtocol;
import io.ostraka.wire.replicaset.ConfigRequests;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** The config servers, as a router asks them. */
public final class ConfigServers {

    private final ReplicaSetClient set;
    private final AtomicReference<BsonValue> clusterId = new AtomicReference<>();
    private volatile Optional<String> mismatch = Optional.empty();

    /** @param connectionString as {@code --configdb} names it */
    public ConfigServers(ClusterClient client, String connectionString) {
        String name = connectionString.substring(0, Math.max(0, connectionString.indexOf('/')));
        this.set =
                new ReplicaSetClient(client.restrictedTo(ClusterProtocol.CONFIG_SET_PREFIX + name), connectionString);
    }

    public ReplicaSetClient set() {
        return set;
    }

    /**
     * Asks something that may be asked twice, and waits a bounded time: others may wait for the same answer.
     *
     * @throws CommandException 56846 ConfigServerUnreachable if none comes in that time, or what the servers answer
     */
    public BsonDocument ask(BsonDocument command, Operation operation) {
        return limited(command, operation, (request, limited) -> run("admin", request, true, limited));
    }

    /**
     * Like {@link #ask}, but accepts a secondary's reply while there is no primary. Use it only for what may be cached, because
     * such a reply can be out of date.
     *
     * @param minTime the cluster time that a secondary must have applied
     * @param usable whether a secondary's reply will do
     */
    public BsonDocument askAnyMember(
            BsonDocument command, long minTime, Predicate<RawDocument> usable, Operation operation) {
        return limited(
                command,
                operation,
                (request, limited) -> set.tryAnyMember(request, minTime, limited)
                        .filter(member -> member.needsPrimary() || usable.test(member.reply()))
                        .map(ReplicaSetClient.MemberReply::reply)
                        .orElseGet(() -> run("admin", request, true, limited)));
    }

    private BsonDocument limited(
            BsonDocument command, Operation operation, BiFunction<RawDocument, Operation, RawDocument> send) {
        BsonDocument reply;
        try {
            reply = ConfigRequests.withTimeout(
                    operation,
                    deadline -> send.apply(
                                    RawDocument.of(command),
                                    Operation.ofProcess(command.getFirstKey(), "admin", deadline))
                            .toBson());
        } catch (CommandException e) {
            if (e.code() == ErrorCode.SHARDING_STATE_NOT_INITIALIZED) {
                mismatch = Optional.ofNullable(e.getMessage());
            }
            throw e;
        }

        checkClusterId(reply);
        return reply;
    }

    /** Binds this router to a cluster, unless a reply has already done so. */
    public void expect(BsonValue id) {
        clusterId.compareAndSet(null, id);
    }

    /** Emptied config servers start a new cluster, in which every database is missing. */
    private void checkClusterId(BsonDocument reply) {
        BsonValue reported = reply.get("clusterId");
        if (reported == null) {
            return;
        }
        // A cluster without shards may itself be the emptied one.
        if (reply.containsKey("database")
                || !reply.getArray("shards", new BsonArray()).isEmpty()) {
            clusterId.compareAndSet(null, reported);
        }
        mismatch = Optional.of(set.connectionString())
                .filter(_ -> clusterId.get() != null && !reported.equals(clusterId.get()))
                .map(
                        servers -> "The config servers at " + servers
                                + " now belong to another cluster. Start them on their original data, or restore a backup. To use the new cluster, restart this router.");
        mismatch.ifPresent(reason -> {
            throw ErrorCode.SHARDING_STATE_NOT_INITIALIZED.because("%s", reason);
        });
    }

    /** Returns the error if the config servers were emptied or now belong to another cluster. */
    public Optional<String> mismatch() {
        return mismatch;
    }

    /** Orders something: sent again only where the servers said they did nothing. */
    public BsonDocument order(BsonDocument command, Operation operation) {
        return run("admin", RawDocument.of(command), false, operation).toBson();
    }

    public RawDocument run(String database, RawDocument command, boolean repeatable, Operation operation) {
        return set.run(database, command, Map.of(), repeatable, operation);
    }
}
