package io.ostraka.server.recovery;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.replicaset.MemberCopy;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.server.recovery.SurvivorCommands.Description;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** Takes a {@link Survey}. It follows each address as soon as it learns of it, so all silent ones cost one timeout. Single use. */
@NullMarked
final class Surveyor {
    private static final long TIMEOUT_MILLIS = 2_000;

    private final ClusterClient client;
    private final Operation operation;
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    private final Set<String> answering = ConcurrentHashMap.newKeySet();
    private final Map<String, String> errors = new ConcurrentHashMap<>();
    private final Map<String, Description> replies = new ConcurrentSkipListMap<>();

    Surveyor(ClusterClient client, Operation operation) {
        this.client = client;
        this.operation = operation;
    }

    /** Starts from the members that a router knows. */
    Survey take(ClusterServices services) {
        List<String> seeds = new ArrayList<>(services.config().set().hosts());
        for (ShardId shard : services.shards().cached()) {
            services.shards().lastKnown(shard).ifPresent(set -> seeds.addAll(set.hosts()));
        }
        visit(seeds, List.of());
        Map<String, MemberCopy> copies = new TreeMap<>();
        Description catalog = null;
        for (Map.Entry<String, Description> entry : replies.entrySet()) {
            Description reply = entry.getValue();
            copies.put(entry.getKey(), reply.copy());
            if (reply.config()
                    && (catalog == null
                            || reply.copy().appliedTime() > catalog.copy().appliedTime())) {
                catalog = reply;
            }
        }
        if (catalog == null) {
            throw ErrorCode.HOST_UNREACHABLE.because(
                    "No config server of %s replied%s. Start one. If none is left, restore a backup.",
                    services.config().set().hosts(),
                    errors.isEmpty() ? "" : " without an error: " + new TreeMap<>(errors));
        }
        Map<String, String> localities = new TreeMap<>();
        for (HostRow host : catalog.hosts()) {
            if (host.state() != HostRow.State.REMOVED) {
                localities.put(host.address(), host.locality());
            }
        }
        return new Survey(
                sets(catalog, services.config().set().hosts()),
                localities,
                copies,
                Set.copyOf(answering),
                Map.copyOf(errors));
    }

    private static List<Survey.ReplicaSet> sets(Description catalog, List<String> configServers) {
        List<Survey.ReplicaSet> sets = new ArrayList<>();
        String configShard = null;
        for (SurvivorCommands.Shard shard : catalog.shards()) {
            if (shard.set().equals(catalog.copy().set())) {
                configShard = shard.name();
            } else {
                sets.add(new Survey.ReplicaSet(
                        /* name= */ shard.set(), false, /* shard= */ shard.name(), shard.members()));
            }
        }
        sets.sort(Comparator.comparing(Survey.ReplicaSet::name));
        sets.addFirst(new Survey.ReplicaSet(catalog.copy().set(), true, configShard, configServers));
        return sets;
    }

    private void visit(List<String> members, List<String> hosts) {
        List<CompletableFuture<Void>> started = new ArrayList<>();
        for (String member : members) {
            if (asked.add(member)) {
                started.add(Async.run(
                        "recovery-survey",
                        () -> ask(member, SurvivorCommands.DESCRIBE)
                                .ifPresent(reply -> follow(member, Records.decode(Description.class, reply)))));
            }
        }
        for (String host : hosts) {
            if (asked.add(host)) {
                started.add(Async.run("recovery-survey", () -> {
                    var _ = ask(host, "hello");
                }));
            }
        }
        started.forEach(operation::await);
    }

    private void follow(String address, Description reply) {
        replies.put(address, reply);
        List<String> members = new ArrayList<>(reply.copy().voters());
        reply.copy().members().forEach(member -> members.add(member.address()));
        reply.shards().forEach(shard -> members.addAll(shard.members()));
        List<String> hosts = new ArrayList<>();
        for (HostRow host : reply.hosts()) {
            if (host.state() != HostRow.State.REMOVED) {
                hosts.add(host.address());
            }
        }
        visit(members, hosts);
    }

    private Optional<BsonDocument> ask(String address, String command) {
        try {
            RawDocument reply = client.run(
                    address,
                    "admin",
                    RawDocument.of(new BsonDocument(command, new BsonInt32(1))),
                    operation.task(command, operation.deadline().atMost(TIMEOUT_MILLIS)));
            answering.add(address);
            return Optional.of(reply.toBson());
        } catch (CommandException e) {
            operation.checkAlive();
            if (e.code().kind() == ErrorCode.Kind.USER && e.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                answering.add(address);
                errors.put(
                        address,
                        e.code() == ErrorCode.COMMAND_NOT_FOUND
                                ? "it runs an earlier release"
                                : String.valueOf(e.getMessage()));
            }
            return Optional.empty();
        }
    }
}
