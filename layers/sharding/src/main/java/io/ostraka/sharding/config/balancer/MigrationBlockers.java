package io.ostraka.sharding.config.balancer;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.ChunkRequests.DataSizesRequest;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds what keeps data from migrating, for {@code removeShard}, the balancer's status commands and the console. Thread-safe. */
@NullMarked
public final class MigrationBlockers {
    /** A status command must not wait for a shard that is down. The balancer's own round reports that shard. */
    private static final long SHARD_TIMEOUT_MILLIS = 1_000;

    private static final int MAX_REPORTED = 100;

    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final Balancer balancer;
    private final Executor threads;

    public MigrationBlockers(ConfigServices services, ChunkMigrations moves, Balancer balancer, Executor threads) {
        this.services = services;
        this.moves = moves;
        this.balancer = balancer;
        this.threads = threads;
    }

    /** Returns the blockers of the whole cluster, first those for which a drain waits. */
    List<MigrationBlocker> all() {
        return find(_ -> true);
    }

    public List<MigrationBlocker> ofDrain(ShardId shard) {
        return find(blocker -> blocker.shards().contains(shard));
    }

    /** Includes the blockers of the collection's colocation group. */
    List<MigrationBlocker> ofCollection(Namespace namespace) {
        Optional<ColocationGroup> group = ColocationGroup.of(services.catalog(), namespace);
        return find(blocker -> blocker.namespace()
                .map(other -> other.equals(namespace)
                        || group.flatMap(found -> found.member(other)).isPresent())
                .orElse(true));
    }

    private List<MigrationBlocker> find(Predicate<MigrationBlocker> wanted) {
        List<ShardRow> shards = services.catalog().shards();
        Set<ShardId> draining =
                shards.stream().filter(ShardRow::draining).map(ShardRow::id).collect(Collectors.toSet());
        List<MigrationBlocker> found = new ArrayList<>();
        boolean running = findBalancer(draining, found);
        Map<String, ShardId> withoutKeyIndex = new HashMap<>();
        ask(shards).forEach((shard, reply) -> {
            reply.withoutKeyIndex().forEach(name -> withoutKeyIndex.putIfAbsent(name, shard));
            if (reply.fsyncLocked()) {
                found.add(ofCluster(
                        "fsyncLock",
                        "The primary of shard " + shard
                                + " is locked for a backup, so it can neither donate nor receive chunks. Unlock it where it was locked.",
                        "db.fsyncUnlock()",
                        draining));
            }
            if (draining.contains(shard)) {
                findUntrackedBuilds(shard, reply, found);
            }
        });
        findCollections(draining, withoutKeyIndex, found);
        if (running) {
            findFailures(shards, draining, found);
        }
        return found.stream()
                .filter(wanted)
                .sorted(Comparator.comparing(blocker -> blocker.shards().isEmpty()))
                .limit(MAX_REPORTED)
                .toList();
    }

    /** A database moves only after the index builds of its untracked collections, which only its shard knows of. */
    private static void findUntrackedBuilds(ShardId shard, DataSizesReply reply, List<MigrationBlocker> found) {
        reply.untrackedBuilds()
                .forEach((namespace, indexes) ->
                        found.add(CollectionBlockers.indexBuild(Namespace.parse(namespace), indexes, Set.of(shard))));
    }

    /** Returns whether the balancer runs rounds. */
    private boolean findBalancer(Set<ShardId> draining, List<MigrationBlocker> found) {
        boolean on = services.settings().balancerOn();
        boolean inWindow = services.settings().inWindow(services.clock().wallMillis());
        if (!on) {
            found.add(ofCluster(
                    "balancerOff",
                    "The balancer is disabled, so data is not rebalanced, zones are not enforced and drains wait.",
                    "sh.startBalancer()",
                    draining));
        }
        if (!inWindow) {
            found.add(ofCluster(
                    "outsideActiveWindow",
                    "The balancer is outside its active window. Wait for the window, or remove it.",
                    "db.getSiblingDB(\"config\").settings.updateOne({_id: \"balancer\"}, {$unset: {activeWindow: true}})",
                    draining));
        }
        return on && inWindow;
    }

    private void findCollections(
            Set<ShardId> draining, Map<String, ShardId> withoutKeyIndex, List<MigrationBlocker> found) {
        List<CollectionRow> collections = services.catalog().collections(Optional.empty());
        Map<Namespace, List<CollectionRow>> groups = new HashMap<>();
        ColocationGroup.all(collections)
                .forEach(group -> group.members().forEach(member -> groups.put(member.namespace(), group.members())));
        Deadline deadline = Deadline.in(services.clock(), SHARD_TIMEOUT_MILLIS);
        for (CollectionRow collection : collections) {
            Set<ShardId> waiting = draining.isEmpty()
                    ? Set.of()
                    : groups.getOrDefault(collection.namespace(), List.of(collection)).stream()
                            .flatMap(member -> services.catalog().table(member.namespace()).stream())
                            .flatMap(table -> table.shards().stream())
                            .filter(draining::contains)
                            .collect(Collectors.toSet());
            found.addAll(new CollectionBlockers(services, collection, waiting)
                    .find(
                            Optional.ofNullable(
                                    withoutKeyIndex.get(collection.namespace().toString())),
                            deadline));
        }
    }

    /** These errors name their own remedy, if there is one. */
    private void findFailures(List<ShardRow> shards, Set<ShardId> draining, List<MigrationBlocker> found) {
        balancer.hindrance()
                .ifPresent(reason ->
                        found.add(failure("roundFailed", "The balancer cannot continue: " + reason, draining)));
        for (ShardRow shard : shards) {
            Set<ShardId> waiting = shard.draining() ? Set.of(shard.id()) : Set.of();
            services.moves()
                    .waitsFor(shard.id())
                    .map(reason -> failure(
                            "migrationWaiting", "A migration from " + shard.id() + " is waiting: " + reason, waiting))
                    .or(() -> moves.lastFailure(shard.id())
                            .map(reason -> failure(
                                    "migrationFailed",
                                    "The last migration from " + shard.id() + " was aborted: " + reason,
                                    waiting)))
                    .ifPresent(found::add);
        }
    }

    private Map<ShardId, DataSizesReply> ask(List<ShardRow> shards) {
        Deadline deadline = Deadline.in(services.clock(), SHARD_TIMEOUT_MILLIS);
        Map<ShardId, CompletableFuture<Optional<DataSizesReply>>> pending = new TreeMap<>();
        shards.forEach(shard ->
                pending.put(shard.id(), CompletableFuture.supplyAsync(() -> ask(shard.id(), deadline), threads)));
        Map<ShardId, DataSizesReply> replies = new TreeMap<>();
        pending.forEach((shard, reply) -> reply.join().ifPresent(document -> replies.put(shard, document)));
        return replies;
    }

    private Optional<DataSizesReply> ask(ShardId shard, Deadline deadline) {
        try {
            return Optional.of(
                    DataSizesReply.parse(services.shards().call(shard, new DataSizesRequest().toBson(), deadline)));
        } catch (CommandException _) {
            return Optional.empty();
        }
    }

    private static MigrationBlocker ofCluster(String code, String detail, String command, Set<ShardId> draining) {
        return new MigrationBlocker(code, Optional.empty(), detail, Optional.of(command), draining);
    }

    private static MigrationBlocker failure(String code, String detail, Set<ShardId> waiting) {
        return new MigrationBlocker(code, Optional.empty(), detail, Optional.empty(), waiting);
    }
}
