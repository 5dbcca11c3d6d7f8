package io.ostraka.sharding.config.balancer;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.catalog.StoredGlobalIndex;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.ChangeCollection;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.protocol.DdlReplies.ShapeReply;
import io.ostraka.sharding.protocol.IndexRequests.ShapeRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Finds what stops the migrations of one tracked collection. Single use. */
@NullMarked
final class CollectionBlockers {
    private final ConfigServices services;
    private final CollectionRow collection;
    private final Namespace namespace;
    private final Set<ShardId> draining;
    private final List<MigrationBlocker> found = new ArrayList<>();

    /** {@code draining} holds the draining shards that have chunks of the collection or of its colocation group. */
    CollectionBlockers(ConfigServices services, CollectionRow collection, Set<ShardId> draining) {
        this.services = services;
        this.collection = collection;
        this.draining = draining;
        namespace = collection.namespace();
    }

    /** {@code withoutKeyIndex} is an owner that has reported a missing shard key index. */
    List<MigrationBlocker> find(Optional<ShardId> withoutKeyIndex, Deadline deadline) {
        withoutKeyIndex.ifPresent(shard -> add(
                "missingShardKeyIndex",
                "has no usable index on its shard key "
                        + ShellCommand.json(collection.key().pattern())
                        + ". Add that index to the application's schema too, so that it is not dropped again.",
                keyIndexCommand(indexesOn(shard, deadline))));
        if (!collection
                .document()
                .getBoolean("allowMigrations", BsonBoolean.TRUE)
                .getValue()) {
            add(
                    "migrationsDisabled",
                    "has its migrations disabled.",
                    ShellCommand.helper("enableMigrations", namespace));
        }
        findResharding();
        findIndexChanges();
        // A drain ignores the remaining ones.
        if (collection.document().getBoolean("noBalance", BsonBoolean.FALSE).getValue()) {
            add(
                    "balancingDisabled",
                    "has balancing disabled.",
                    Optional.of(ShellCommand.helper("enableBalancing", namespace)),
                    Set.of());
        }
        if (collection.defragmentation().isPresent()) {
            add(
                    "defragmenting",
                    "is being defragmented. Wait for that, or stop it.",
                    Optional.of("sh.configureCollectionBalancing(" + ShellCommand.quote(namespace.toString())
                            + ", {defragmentCollection: false})"),
                    Set.of());
        }
        return found;
    }

    private void findResharding() {
        if (!Reshardings.isMarked(collection)) {
            return;
        }
        Optional<ReshardPlan> plan = services.store()
                .get(ClusterCatalog.COORDINATORS, Coordinator.id(Reshardings.TYPE, namespace.toString()))
                .map(coordinator -> ReshardPlan.of(coordinator.getDocument("plan")));
        // A shard without chunks can hold the copy.
        Set<ShardId> waiting = new HashSet<>(draining);
        services.catalog().shards().stream()
                .filter(shard -> shard.draining()
                        && plan.filter(each -> each.recipients().contains(shard.id()))
                                .isPresent())
                .forEach(shard -> waiting.add(shard.id()));
        Optional<RetainedLayout> retained = RetainedLayout.of(collection);
        if (retained.isPresent()) {
            add(
                    "reversibleResharding",
                    "keeps its previous layout until "
                            + Instant.ofEpochMilli(retained.get().expiresAtMillis())
                            + ". Finalize its resharding, after which it cannot be reverted.",
                    Optional.of(ShellCommand.admin("finalizeReshardCollection", namespace)),
                    waiting);
            return;
        }
        String command = plan.map(each -> switch (each.purpose()) {
                    case RESHARD, REVERT -> "abortReshardCollection";
                    case MOVE -> "abortMoveCollection";
                    case UNSHARD -> "abortUnshardCollection";
                })
                .orElse("cleanupReshardCollection");
        add(
                "resharding",
                "is being resharded or moved. Wait for that, or abort it.",
                Optional.of(ShellCommand.admin(command, namespace)),
                waiting);
    }

    private void findIndexChanges() {
        Set<String> building = new TreeSet<>();
        List<StoredGlobalIndex> unsettled = collection.globalIndexes().stream()
                .filter(index -> !index.isSettled())
                .toList();
        // Only indexes that the running command creates are offered for a drop.
        unsettled.stream()
                .filter(index -> index.has(StoredGlobalIndex.DROP_LOCAL)
                        && !index.has(StoredGlobalIndex.DROP)
                        && index.state() != StoredGlobalIndex.State.READY)
                .forEach(index -> building.add(index.name()));
        Optional<BsonDocument> change =
                services.store().get(ClusterCatalog.COORDINATORS, ChangeCollection.id(namespace));
        change.ifPresent(stored -> building.addAll(ChangeCollection.newIndexes(stored)));
        if (!building.isEmpty()) {
            found.add(indexBuild(namespace, building, draining));
        } else if (change.isPresent() || !unsettled.isEmpty()) {
            add(
                    "indexChange",
                    "has a change of its indexes or options in progress, which ends by itself. db.currentOp() shows it.",
                    Optional.empty(),
                    draining);
        }
    }

    static MigrationBlocker indexBuild(Namespace namespace, Collection<String> indexes, Set<ShardId> waiting) {
        return new MigrationBlocker(
                "indexBuild",
                Optional.of(namespace),
                namespace + " is building an index. Wait for the build, or abort it.",
                Optional.of(ShellCommand.onCollection(
                        namespace,
                        "dropIndexes",
                        indexes.stream().map(ShellCommand::quote).collect(Collectors.joining(", ", "[", "]")))),
                waiting);
    }

    private List<IndexDefinition> indexesOn(ShardId shard, Deadline deadline) {
        try {
            return ShapeReply.parse(services.shards()
                            .call(shard, new ShapeRequest(namespace, collection.uuid()).toBson(), deadline))
                    .indexes()
                    .stream()
                    .map(spec -> IndexDefinition.parse(RawDocument.of(spec)))
                    .toList();
        } catch (CommandException _) {
            return List.of(); // The plain createIndex is almost always right.
        }
    }

    private String keyIndexCommand(List<IndexDefinition> existing) {
        ShardKey key = collection.key();
        Optional<IndexDefinition> hidden = existing.stream()
                .filter(index -> index.hidden()
                        && !index.supports(key)
                        && index.withHidden(false).supports(key))
                .findFirst();
        if (hidden.isPresent()) {
            return ShellCommand.onCollection(
                    namespace, "unhideIndex", ShellCommand.quote(hidden.get().name()));
        }
        BsonDocument options = new BsonDocument();
        if (!key.defaults().isEmpty()
                || existing.stream()
                        .anyMatch(index ->
                                index.fields().equals(IndexDefinition.fields(RawDocument.of(key.pattern()))))) {
            options.put("name", new BsonString("shardKey"));
        }
        if (collection.document().containsKey("defaultCollation")) {
            options.put("collation", new BsonDocument("locale", new BsonString("simple")));
        }
        if (!key.defaults().isEmpty()) {
            // createIndex in mongosh would discard this option.
            options.append("key", key.pattern())
                    .append("hidden", BsonBoolean.TRUE)
                    .append("keyDefaults", key.defaults());
            return ShellCommand.onDatabase(
                    namespace,
                    new BsonDocument("createIndexes", new BsonString(namespace.collection()))
                            .append("indexes", new BsonArray(List.of(options))));
        }
        return ShellCommand.onCollection(
                namespace,
                "createIndex",
                ShellCommand.json(key.pattern()) + (options.isEmpty() ? "" : ", " + ShellCommand.json(options)));
    }

    private void add(String code, String predicate, String command) {
        add(code, predicate, Optional.of(command), draining);
    }

    private void add(String code, String predicate, Optional<String> command, Set<ShardId> waiting) {
        found.add(new MigrationBlocker(code, Optional.of(namespace), namespace + " " + predicate, command, waiting));
    }
}
