package io.ostraka.replicaset;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.MemberRequests.JoinSetRequest;
import io.ostraka.replicaset.MemberRequests.MemberStatusRequest;
import io.ostraka.replicaset.MemberRequests.NoopRequest;
import io.ostraka.replicaset.MemberRequests.PromiseRequest;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftTransport;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.client.OrderedConnection;
import io.ostraka.wire.message.ClusterProtocol;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What members of a set ask of each other, by commands over the connections our processes have.
 *
 * <p>Ratis's configuration has addresses too, but takes one in which only an address differs for no change: those of the set's
 * own configuration count.
 */
final class MemberCalls implements RaftTransport {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCalls.class);

    private static final int MIN_COMPRESSED_BYTES = 1_400;

    private final Supplier<ClusterClient> client;
    private final Clock clock;
    private final Map<UUID, String> moved = new ConcurrentHashMap<>();
    private volatile Supplier<Map<UUID, String>> configuration = Map::of;
    private volatile Consumer<BsonArray> superseded = _ -> {};
    private volatile Optional<MemberHistory> history = Optional.empty();
    private volatile Map<UUID, String> configured = Map.of();

    MemberCalls(Supplier<ClusterClient> client, Clock clock) {
        this.client = client;
        this.clock = clock;
    }

    /** Overrides a member's address until the configuration has the new one. */
    void moved(UUID member, String address) {
        moved.put(member, address);
    }

    void forgetMove(UUID member, String address) {
        lookUp();
        moved.remove(member, address);
    }

    /** Where the set's configuration says that members are. Asked when one is not found. */
    void configuredBy(Supplier<Map<UUID, String>> addresses) {
        configuration = addresses;
    }

    String address(UUID member, String otherwise) {
        return moved.getOrDefault(member, otherwise);
    }

    @Override
    public byte[] call(UUID member, String address, byte[] request, long timeoutMillis) throws IOException {
        Operation operation = Operation.ofProcess(ClusterProtocol.RAFT, "admin", Deadline.in(clock, timeoutMillis));
        try {
            return body(client.get()
                    .run(
                            current(member, address),
                            "admin",
                            RaftEndpoint.request(request, false).buildShortLived(),
                            operation));
        } catch (CommandException failed) {
            throw unreachable(failed);
        }
    }

    @Override
    public Channel open(UUID member, String address) throws IOException {
        OrderedConnection connection;
        try {
            connection = client.get().connectOrdered(current(member, address));
        } catch (CommandException failed) {
            throw unreachable(failed);
        }
        return new OrderedChannel(connection);
    }

    private final class OrderedChannel implements Channel, Function<RawDocument, byte[]> {
        private final OrderedConnection connection;
        private final boolean remote;
        private volatile boolean compress;

        OrderedChannel(OrderedConnection connection) {
            this.connection = connection;
            remote = connection.isRemote();
        }

        @Override
        public CompletableFuture<byte[]> send(byte[] message) {
            RawDocument request = RaftEndpoint.request(message, compress && message.length >= MIN_COMPRESSED_BYTES)
                    .put("$db", "admin")
                    .buildShortLived();
            return connection.send(request).thenApply(this);
        }

        /** Unwraps a reply. */
        @Override
        public byte[] apply(RawDocument reply) {
            compress = remote && reply.find(RaftEndpoint.SNAPPY) != null;
            return body(ClusterClient.checked(reply));
        }

        @Override
        public void close() {
            connection.close();
        }
    }

    private String current(UUID member, String address) {
        return address(member, configured.getOrDefault(member, address));
    }

    private byte[] body(RawDocument reply) {
        byte[] answer = RaftEndpoint.messageOf(reply);
        if (reply.get(SupersededGroups.FIELD) instanceof BsonArray groups) {
            superseded.accept(groups);
        }
        if (!RaftGroup.isAnswer(answer)) {
            lookUp(); // Another member may have that address now.
        }
        return answer;
    }

    private IOException unreachable(CommandException failed) {
        lookUp();
        return ClusterClient.wasRefused(failed)
                ? new RaftTransport.RefusedException(failed)
                : new IOException(failed.getMessage(), failed);
    }

    void respect(MemberHistory own) {
        history = Optional.of(own);
    }

    @Override
    public boolean allowsCandidate(LogPosition logEnd) {
        return history.map(own -> own.allowsCandidate(logEnd)).orElse(true);
    }

    @Override
    public boolean keepsEntriesOf(long term) {
        return history.map(own -> own.mayHaveAcknowledged(term)).orElse(false);
    }

    void onSuperseded(Consumer<BsonArray> listener) {
        superseded = listener;
    }

    void lookUp() {
        try {
            configured = configuration.get();
            configured.forEach(moved::remove);
        } catch (CommandException closing) {
            LOG.debug("the configuration cannot be read at the moment", closing);
        }
    }

    /**
     * Requests the status at an address, and throws if it is unreachable.
     *
     * @param expected the member that the caller's replica set has configured there
     */
    BsonDocument status(String host, Optional<UUID> expected, Operation operation) {
        return ask(host, new MemberStatusRequest(expected).toBson(), operation);
    }

    /** Has the primary write a row that changes nothing. */
    void noop(String host, Operation operation) {
        BsonDocument unused = ask(host, new NoopRequest().toBson(), operation);
    }

    /** Has a member wait for the leader of a group to add it. */
    void join(String host, JoinSetRequest request, Operation operation) {
        BsonDocument unused = ask(host, request.toBson(), operation);
    }

    /** Has a member promise to follow one that is about to make a set, or tells it that it need not. */
    void promise(String host, UUID maker, boolean give, Operation operation) {
        BsonDocument command = new PromiseRequest(maker, give).toBson();
        BsonDocument unused = ask(host, command, operation);
    }

    BsonDocument ask(String host, BsonDocument command, Operation operation) {
        return client.get()
                .run(host, "admin", RawDocument.of(command), operation)
                .toBson();
    }
}
