package io.ostraka.undo.apply;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.IdHash;
import io.ostraka.sync.catalog.Catalog;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Placement;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Layout;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.UndoException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Creates a collection as it was, with its placement and its indexes. Idempotent. */
@NullMarked
record SchemaRestorer(Deployment deployment, CollectionPlan plan, Output output) {
    /** A repeated attempt conflicts with the index that the first one has created instead. */
    private static final Set<Integer> UNIQUE_INDEX_FAILURES = Set.of(
            Failures.DUPLICATE_KEY,
            ErrorCode.INDEX_OPTIONS_CONFLICT.number(),
            ErrorCode.INDEX_KEY_SPECS_CONFLICT.number());

    private Endpoint endpoint() {
        return deployment.endpoint();
    }

    private SchemaWriter writer() {
        return new SchemaWriter(endpoint(), deployment.workers()::checkRunning);
    }

    /** Creates and places the collection, with its unique indexes. */
    void create() {
        PlacementRestorer placement = new PlacementRestorer(deployment, plan, output);
        List<BsonDocument> peers = shardedPeers();
        Definition definition = definition(peers);
        definition.missingZones(endpoint()).stream().findFirst().ifPresent(zone -> {
            throw new UndoException(plan.namespace() + " used the zone '" + zone
                    + "', which no shard has. Run sh.addShardToZone(), and repeat the command.");
        });
        if (plan.schema().creates()) {
            placement.createDatabase();
            createAndShard(definition);
        }
        placement.moveCollection();
        placement.markTenantRanges();
        placement.configureBalancing();
        for (BsonDocument index : definition.indexes()) {
            if (flag(index, "unique")) {
                // Documents that stay can hold duplicates. buildIndexes tries again, and reports that.
                var _ = build(index, () -> writer().createIndexes(definition, List.of(index)));
            }
        }
        if (definition.placement().parent().isEmpty()) {
            placement.moveRanges();
            peers.forEach(this::attach);
        }
    }

    /** Documents that were written since can stay, and prevent a unique index on the shard key. */
    private void createAndShard(Definition definition) {
        try {
            writer().createAndShard(definition);
        } catch (MongoException e) {
            if (!UNIQUE_INDEX_FAILURES.contains(e.getCode())) {
                throw e;
            }
            writer().createAndShard(definition.withoutUniqueness());
            output.warn("The index on the shard key of " + plan.namespace()
                    + " is not unique. Remove any duplicates, and convert it with collMod. " + Failures.describe(e));
        }
    }

    /** Returns the other members of its colocation group that are sharded now as they were then. */
    private List<BsonDocument> shardedPeers() {
        return plan.schema().layout().group().stream()
                .filter(member -> !text(member, "_id").equals(plan.namespace()))
                .filter(member -> endpoint()
                                .list(
                                        "config.collections",
                                        doc(
                                                "_id",
                                                text(member, "_id"),
                                                "key",
                                                member.getDocument("key"),
                                                "unsplittable",
                                                doc("$ne", true)))
                                .size()
                        == 1)
                .toList();
    }

    private Definition definition(List<BsonDocument> peers) {
        CollectionInfo collection = plan.collection();
        Layout layout = plan.schema().layout();
        BsonDocument placement = doc();
        if (collection.isSharded() && endpoint().isSharded()) {
            placement.putAll(Catalog.placement(collection.sharding(), layout.tags(), key -> key)
                    .fields());
            Optional.ofNullable(collection.sharding().get("keyDefaults"))
                    .ifPresent(defaults -> placement.put("keyDefaults", defaults));
            if (collection.mayRepeatIds()) {
                placement.putAll(doc(IdHash.OPTION, false));
            }
            if (!layout.entry().isEmpty() && !layout.entry().containsKey("layoutFields")) {
                placement.putAll(doc("layout", "insertion"));
            }
            if (!peers.isEmpty() && !text(layout.group().getFirst(), "_id").equals(plan.namespace())) {
                placement.putAll(colocation(text(peers.getFirst(), "_id")));
            }
        }
        return new Definition(
                plan.namespace(), collection.creationOptions(), plan.schema().indexes(), new Placement(placement));
    }

    private BsonDocument colocation(String leader) {
        return doc(
                "colocateWith",
                leader,
                "colocateFields",
                plan.collection().sharding().getDocument("colocation").getNumber("fields"));
    }

    /** Makes a member that outlived its leader follow it again. */
    private void attach(BsonDocument member) {
        BsonDocument shard = doc(
                "shardCollection",
                text(member, "_id"),
                "key",
                member.getDocument("key"),
                "unique",
                flag(member, "unique"));
        if (member.containsKey("defaultCollation")) {
            shard.put("collation", doc("locale", "simple"));
        }
        String name = text(member, "_id");
        List<BsonDocument> inherited = new ArrayList<>();
        Failures.rejection(() -> {
                    endpoint().admin(Bsons.merge(shard, doc("colocateWith", false)));
                    // Only a leader has zone ranges. This member got a copy when its leader was dropped.
                    List<? extends BsonDocument> ranges = endpoint().list("config.tags", doc("ns", name));
                    if (sharedBounds(ranges)
                            .equals(sharedBounds(plan.schema().layout().tags()))) {
                        inherited.addAll(ranges);
                        ranges.forEach(range -> setZone(name, range, BsonNull.VALUE));
                    }
                    endpoint().admin(Bsons.merge(shard, colocation(plan.namespace())));
                })
                .ifPresent(reason -> {
                    inherited.forEach(range -> setZone(name, range, range.getString("tag")));
                    output.warn("Cannot colocate " + name + " with " + plan.namespace() + " again: " + reason);
                });
    }

    /** Reduces zone ranges to their zones and the values of the fields that a colocation group shares. */
    private Set<List<BsonValue>> sharedBounds(List<? extends BsonDocument> ranges) {
        int fields = plan.collection()
                .sharding()
                .getDocument("colocation")
                .getNumber("fields")
                .intValue();
        return ranges.stream()
                .map(range -> Stream.<BsonValue>concat(
                                Stream.of(range.getString("tag")),
                                Stream.of("min", "max")
                                        .flatMap(bound -> range.getDocument(bound).values().stream()
                                                .limit(fields)))
                        .toList())
                .collect(Collectors.toSet());
    }

    private void setZone(String namespace, BsonDocument range, BsonValue zone) {
        endpoint()
                .admin(doc(
                        "updateZoneKeyRange",
                        namespace,
                        "min",
                        range.getDocument("min"),
                        "max",
                        range.getDocument("max"),
                        "zone",
                        zone));
    }

    /** Builds the indexes, and returns a line for each that the server rejected. */
    List<String> buildIndexes() {
        Definition definition =
                new Definition(plan.namespace(), plan.collection().creationOptions(), List.of(), Placement.UNSHARDED);
        List<String> failures = new ArrayList<>();
        for (BsonDocument index : plan.schema().indexes()) {
            build(index, () -> {
                        writer().createIndexes(definition, List.of(index));
                        if (flag(index, "prepareUnique")) {
                            endpoint()
                                    .write(
                                            "collMod",
                                            plan.namespace(),
                                            doc("index", doc("name", text(index, "name"), "prepareUnique", true)));
                        }
                    })
                    .ifPresent(failures::add);
        }
        for (BsonDocument index : plan.schema().searchIndexes()) {
            build(
                            index,
                            () -> endpoint()
                                    .write("createSearchIndexes", plan.namespace(), doc("indexes", List.of(index))))
                    .ifPresent(failures::add);
        }
        return failures;
    }

    private Optional<String> build(BsonDocument index, Runnable request) {
        try {
            request.run();
            return Optional.empty();
        } catch (MongoException e) {
            if (Failures.isTransient(e) || !Failures.concernsDocument(e.getCode())) {
                throw e;
            }
            return Optional.of("Cannot create the index " + text(index, "name") + " of " + plan.namespace() + ": "
                    + Failures.describe(e));
        }
    }
}
