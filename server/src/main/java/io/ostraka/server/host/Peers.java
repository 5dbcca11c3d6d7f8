package io.ostraka.server.host;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.MemberRequests;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.auth.Introduction;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends a host's requests to other hosts, to the config servers and to primaries. Thread-safe. */
@NullMarked
final class Peers implements AutoCloseable {
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final long VIEW_TIMEOUT_MILLIS = 5_000;

    /** Longer than the config servers take to try the address of a joining host. */
    private static final long REPORT_TIMEOUT_MILLIS = 4_000;

    /** The identity of a host, or why it gave none. */
    record Answer(
            String address,
            HostReport.@Nullable Identity identity,
            @Nullable CommandException error) {}

    /** A primary's view. Unless it runs 0.8.0, it also states its history, and the member IDs of its Raft group's voters. */
    record Primary(PrimaryView view, @Nullable History history, List<String> voterIds) {}

    private final ClusterClient client;
    private volatile String lastPrimary = "";

    /** The last primary that belonged to another cluster. Any other one is tried first. */
    private volatile String foreignPrimary = "";

    Peers(ProcessSettings process, Introduction introduction) {
        client = new ClusterClient(new ClusterClient.Parts(
                process.network().isPresent()
                        ? process.network().get()
                        : new Sockets(
                                FrameBounds.DEFAULT,
                                process.clock(),
                                process.security().tls()),
                process.key().introducedBy(introduction),
                new HybridClock(process.clock()),
                process.clock(),
                process.ids(),
                process.limits().client()));
    }

    /** Asks several hosts at once who they are. */
    List<Answer> identify(Collection<String> hosts, Operation operation) {
        return inParallel(hosts, operation, host -> {
            try {
                BsonDocument reply = call(
                        client,
                        host,
                        new BsonDocument(HostReport.IDENTIFY, new BsonInt32(1)),
                        TIMEOUT_MILLIS,
                        operation);
                return new Answer(host, Records.decode(HostReport.Identity.class, reply), null);
            } catch (CommandException e) {
                return new Answer(host, null, e);
            }
        });
    }

    /** Sends this host's histories to several hosts at once, and returns the replies by the address that was asked. */
    Map<String, HistoryExchange.Message> exchange(
            Collection<String> hosts, HistoryExchange.Message own, Operation operation) {
        BsonDocument command = new BsonDocument(HistoryExchange.COMMAND, Records.encode(own));
        Map<String, HistoryExchange.Message> replies = new ConcurrentHashMap<>();
        var _ = inParallel(hosts, operation, host -> {
            try {
                replies.put(
                        host,
                        Records.decode(
                                HistoryExchange.Message.class, call(client, host, command, TIMEOUT_MILLIS, operation)));
                return true;
            } catch (CommandException absentOrOfEarlierRelease) {
                return false;
            }
        });
        return replies;
    }

    static <T, R> List<R> inParallel(Collection<T> inputs, Operation operation, Function<T, R> work) {
        return inputs.stream().map(input -> Async.supply("host-request", () -> work.apply(input))).toList().stream()
                .map(operation::await)
                .toList();
    }

    /** Sends a report to the config server primary. It finds a new one at once, because a silent one would make this host seem away. */
    HostOrders report(HostReport report, String configServers, Operation operation) {
        BsonDocument command = new BsonDocument(HostReport.COMMAND, Records.encode(report));
        List<String> members = ReplicaSetClient.hostsOf(configServers);
        String primary = members.contains(lastPrimary) ? lastPrimary : findPrimary(members, operation);
        lastPrimary = "";
        if (report.cluster() == null && report.requested().joinOption().isPresent()) {
            checkRelease(primary, report.requested(), operation);
        }
        long timeout = report.cluster() == null ? REPORT_TIMEOUT_MILLIS : TIMEOUT_MILLIS;
        try {
            HostOrders orders = Records.decode(HostOrders.class, call(client, primary, command, timeout, operation));
            lastPrimary = primary;
            return orders;
        } catch (CommandException e) {
            if (e.code() == ErrorCode.SHARDING_STATE_NOT_INITIALIZED) {
                foreignPrimary = primary;
            }
            throw e;
        }
    }

    /** A config server of the previous release would ignore an option, and admit an ordinary host. */
    private void checkRelease(String primary, HostProfile options, Operation operation) {
        BsonDocument status =
                call(client, primary, new BsonDocument("serverStatus", new BsonInt32(1)), TIMEOUT_MILLIS, operation);
        if (status.getDocument("ostraka").getString("version").getValue().equals(DataFormat.FLOOR_RELEASE)) {
            options.checkFormat(DataFormat.FLOOR);
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "--replace needs a newer config server primary than %s, which runs release %s. Upgrade its host first.",
                    primary, DataFormat.FLOOR_RELEASE);
        }
    }

    /** Reads a host's document from the config server primary. */
    Optional<HostRow> storedRow(String host, String configServers, Operation operation) {
        String primary = findPrimary(ReplicaSetClient.hostsOf(configServers), operation);
        BsonDocument find = new BsonDocument("find", new BsonString(HostRow.COLLECTION))
                .append("filter", new BsonDocument("_id", new BsonString(host)));
        Operation limited = operation.task("find", operation.deadline().atMost(TIMEOUT_MILLIS));
        BsonArray rows = client.run(primary, "config", RawDocument.of(find), limited)
                .toBson()
                .getDocument("cursor")
                .getArray("firstBatch");
        return rows.isEmpty()
                ? Optional.empty()
                : Optional.of(Records.decode(HostRow.class, rows.getFirst().asDocument()));
    }

    private String findPrimary(List<String> members, Operation operation) {
        CompletableFuture<String> found = new CompletableFuture<>();
        AtomicReference<String> fallback = new AtomicReference<>("");
        CompletableFuture<?>[] probes = members.stream()
                .map(member -> Async.run("host-request", () -> {
                    BsonDocument hello = call(
                            client, member, new BsonDocument("hello", new BsonInt32(1)), TIMEOUT_MILLIS, operation);
                    if (hello.containsKey("configsvr") && BsonBoolean.TRUE.equals(hello.get("isWritablePrimary"))) {
                        if (member.equals(foreignPrimary)) {
                            fallback.set(member);
                        } else {
                            found.complete(member);
                        }
                    }
                }))
                .toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(probes).whenComplete((_, _) -> found.complete(fallback.get()));
        String primary = operation.await(found);
        if (primary.isEmpty()) {
            throw ErrorCode.HOST_UNREACHABLE.because(
                    "No config server at %s is a reachable primary", String.join(",", members));
        }
        return primary;
    }

    Primary primary(String set, String address, Operation operation) {
        BsonDocument command = new BsonDocument(PrimaryView.COMMAND, new BsonInt32(1));
        BsonDocument reply = call(client.restrictedTo(set), address, command, VIEW_TIMEOUT_MILLIS, operation);
        PrimaryView view = Records.decode(PrimaryView.class, reply);
        if (!reply.containsKey(PrimaryView.LINEAGE)) {
            return new Primary(view, null, List.of()); // Possible only before DataFormat.HOST_HISTORIES.
        }
        PrimaryView.Lineage lineage = Records.decode(PrimaryView.Lineage.class, reply.getDocument(PrimaryView.LINEAGE));
        return new Primary(view, lineage.history(), lineage.voterIds());
    }

    /** Describes a primary that has just committed a write, and so has not been replaced. */
    Primary confirmedPrimary(String set, String address, Operation operation) {
        confirm(set, address, operation);
        return primary(set, address, operation);
    }

    /** Throws unless a member can commit a write. */
    void confirm(String set, String address, Operation operation) {
        var _ = call(
                client.restrictedTo(set),
                address,
                new MemberRequests.NoopRequest().toBson(),
                VIEW_TIMEOUT_MILLIS,
                operation);
    }

    private static BsonDocument call(
            ClusterClient through, String address, BsonDocument command, long millis, Operation operation) {
        Operation limited =
                operation.task(command.getFirstKey(), operation.deadline().atMost(millis));
        return through.run(address, "admin", RawDocument.of(command), limited).toBson();
    }

    @Override
    public void close() {
        client.close();
    }
}
