package io.ostraka.sharding.config.balancer;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.ShardSizes;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.protocol.MigrationReplies.DataSizesReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds what keeps data from migrating, for {@code removeShard}, the balancer's status commands and the console. Thread-safe. */
@NullMarked
public final class MigrationBlockers {
    static final String SHARD_UNAVAILABLE = "shardUnavailable";

    /** A status command must not wait for a shard that is down. */
    private static final long SHARD_TIMEOUT_MILLIS = 1_000;

    private static final int MAX_REPORTED = 100;

    private final ConfigServices services;
    private final ChunkMigrations moves;
    private final Balancer balancer;

    public MigrationBlockers(ConfigServices services, ChunkMigrations moves, Balancer balancer) {
        this.services = services;
        this.moves = moves;
        this.balancer = balancer;
    }

    /** Returns the blockers of the whole cluster, first those for which a drain waits. */
    List<MigrationBlocker> all() {
        return find(survey(), _ -> true);
    }

    public List<MigrationBlocker> ofDrain(ShardId shard) {
        return find(survey(), blocker -> blocker.shards().contains(shard));
    }

    /** Includes the blockers of the collection's colocation group. */
    List<MigrationBlocker> ofCollection(Namespace namespace, ShardSizes.Survey survey) {
        Optional<ColocationGroup> group = ColocationGroup.of(services.catalog(), namespace);
        return find(
                survey,
                blocker -> blocker.namespace()
                        .map(other -> other.equals(namespace)
                                || group.flatMap(found -> found.member(other)).isPresent())
                        .orElse(true));
    }

    private ShardSizes.Survey survey() {
        return moves.sizes().askAll(SHARD_TIMEOUT_MILLIS);
    }

    private List<MigrationBlocker> find(ShardSizes.Survey survey, Predicate<MigrationBlocker> wanted) {
        List<ShardRow> shards = survey.shards();
        Set<ShardId> draining =
                shards.stream().filter(ShardRow::draining).map(ShardRow::id).collect(Collectors.toSet());
        List<MigrationBlocker> found = new ArrayList<>();
        boolean running = findBalancer(draining, found);
        Map<String, ShardId> withoutKeyIndex = new HashMap<>();
        findAbsent(survey, found);
        survey.replies().forEach((shard, reply) -> {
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

    private static void findAbsent(ShardSizes.Survey survey, List<MigrationBlocker> found) {
        List<ShardRow> recipients = survey.shards().stream()
                .filter(shard -> !shard.draining() && survey.replies().containsKey(shard.id()))
                .toList();
        Set<String> servedZones =
                recipients.stream().flatMap(shard -> shard.zones().stream()).collect(Collectors.toSet());
        for (ShardRow absent : survey.shards()) {
            String error = survey.absent().get(absent.id());
            if (error == null) {
                continue;
            }
            // Another shard's drain waits only if no available shard can replace the absent one.
            Predicate<ShardRow> needsIt = shard -> !absent.draining()
                    && (recipients.isEmpty()
                            || absent.zones().stream()
                                    .anyMatch(zone -> shard.zones().contains(zone) && !servedZones.contains(zone)));
            found.add(failure(
                    SHARD_UNAVAILABLE,
                    "Shard " + absent.id() + " did not reply, so it can neither donate nor receive chunks: " + error,
                    survey.shards().stream()
                            .filter(shard ->
                                    shard.draining() && (shard.id().equals(absent.id()) || needsIt.test(shard)))
                            .map(ShardRow::id)
                            .collect(Collectors.toSet())));
        }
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

    private static MigrationBlocker ofCluster(String code, String detail, String command, Set<ShardId> draining) {
        return new MigrationBlocker(code, Optional.empty(), detail, Optional.of(command), draining);
    }

    private static MigrationBlocker failure(String code, String detail, Set<ShardId> waiting) {
        return new MigrationBlocker(code, Optional.empty(), detail, Optional.empty(), waiting);
    }
}
