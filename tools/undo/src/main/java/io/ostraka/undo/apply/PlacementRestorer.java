package io.ostraka.undo.apply;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.Output;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Layout;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.Scope;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Puts a collection on its former shards, with its balancing settings. A rejected step does not stop the undo. Idempotent. */
@NullMarked
record PlacementRestorer(Deployment deployment, CollectionPlan plan, Output output) {
    private static final double MEGABYTE = 1 << 20;

    private Layout layout() {
        return plan.schema().layout();
    }

    /** Creates a dropped database on its former primary shard. A database that exists stays where it is. */
    void createDatabase() {
        var _ = layout().primaryShard()
                .flatMap(shard ->
                        attempt(doc("enableSharding", Scope.databaseOf(plan.namespace()), "primaryShard", shard)));
    }

    /** Moves an unsharded collection to the shard on which it had been placed, and restores its zones. */
    void moveCollection() {
        layout().movedTo().ifPresent(shard -> {
            restore("the shard", doc("moveCollection", plan.namespace(), "toShard", shard));
            for (BsonDocument tag : layout().tags()) {
                restore(
                        "a zone range",
                        doc(
                                "updateZoneKeyRange", plan.namespace(),
                                "min", tag.getDocument("min"),
                                "max", tag.getDocument("max"),
                                "zone", text(tag, "tag")));
            }
        });
    }

    /** Marks the zone ranges that {@code moveTenant} had created, so that {@code releaseTenant} finds them. */
    void markTenantRanges() {
        for (BsonDocument tag : deployment.endpoint().isSharded() ? layout().tags() : List.<BsonDocument>of()) {
            BsonDocument marks = Bsons.merge(tag, doc());
            marks.keySet().retainAll(Set.of("tenant", "formerTag"));
            if (!marks.isEmpty()) {
                BsonDocument update = doc(
                        "q", doc("ns", plan.namespace(), "min", doc("$eq", tag.getDocument("min"))),
                        "u", doc("$set", marks));
                BsonDocument command = doc("update", "tags", "updates", List.of(update));
                Failures.rejection(() -> Bsons.documents(deployment.endpoint().run("config", command), "writeErrors")
                                .forEach(error -> warn("a tenant's range", text(error, "errmsg"))))
                        .ifPresent(reason -> warn("a tenant's range", reason));
            }
        }
    }

    /** Puts each range on its former shard, where repeated {@code _id}s do not meet. The balancer covers for what is rejected. */
    void moveRanges() {
        boolean hashed = plan.collection().sharding().getDocument("key", doc()).values().stream()
                .findFirst()
                .filter(BsonValue::isString)
                .isPresent();
        List<BsonDocument> ranges = hashed || !plan.collection().isSharded() ? List.of() : layout().ranges();
        for (BsonDocument range : ranges.stream().skip(1).toList()) {
            var _ = attempt(doc("split", plan.namespace(), "middle", range.getDocument("min")));
        }
        for (BsonDocument range : ranges) {
            var _ = attempt(doc(
                    "moveRange", plan.namespace(), "min", range.getDocument("min"), "toShard", text(range, "shard")));
        }
    }

    /** Restores the settings of {@code configureCollectionBalancing}. */
    void configureBalancing() {
        BsonDocument entry = layout().entry();
        BsonDocument settings = doc();
        if (flag(entry, "noBalance")) {
            settings.putAll(doc("enableBalancing", false));
        }
        if (entry.isNumber("maxChunkSizeBytes")) {
            settings.put("chunkSize", new BsonDouble(Bsons.number(entry, "maxChunkSizeBytes") / MEGABYTE));
        }
        Optional.ofNullable(entry.get("enableAutoMerge")).ifPresent(on -> settings.put("enableAutoMerger", on));
        Optional.ofNullable(entry.get("balanceByLoad")).ifPresent(on -> settings.put("balanceByLoad", on));
        if (!settings.isEmpty()) {
            restore(
                    "the balancing settings",
                    Bsons.merge(doc("configureCollectionBalancing", plan.namespace()), settings));
        }
    }

    /** Restores {@code setAllowMigrations}. It must follow the steps that move any collection of a colocation group. */
    void forbidMigrations() {
        if (layout().entry().containsKey("allowMigrations") && !flag(layout().entry(), "allowMigrations")) {
            restore("allowMigrations", doc("setAllowMigrations", plan.namespace(), "allowMigrations", false));
        }
    }

    private void restore(String what, BsonDocument command) {
        attempt(command).ifPresent(reason -> warn(what, reason));
    }

    private void warn(String what, String reason) {
        output.warn("Cannot restore " + what + " of " + plan.namespace() + ": " + reason);
    }

    /** Returns the reason if the server rejects the command. A replica set can restore a cluster's backup, and places nothing. */
    private Optional<String> attempt(BsonDocument command) {
        deployment.workers().checkRunning();
        return deployment.endpoint().isSharded()
                ? Failures.rejection(() -> deployment.endpoint().admin(command))
                : Optional.empty();
    }
}
