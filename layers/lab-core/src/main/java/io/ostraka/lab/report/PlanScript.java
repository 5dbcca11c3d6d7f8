package io.ostraka.lab.report;

import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.plan.DatabasePlan;
import io.ostraka.lab.plan.Zoning;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Writes the mongosh script that applies a database plan. */
@NullMarked
final class PlanScript {
    static final String PROVISIONAL_WARNING =
            "Confirm this with sampled queries or the log of a router: the plan rests on the log or profile of a shard, which miscounts queries, joins and transactions.";

    private static final int MIN_REDISTRIBUTED_DOCUMENTS = 1_000;

    private PlanScript() {}

    static List<String> of(DatabasePlan plan) {
        if (plan.sharded().isEmpty()) {
            return List.of("// No collection needs to be sharded.");
        }
        List<String> lines = new ArrayList<>(
                List.of(
                        "// Copying spreads existing data at once, but needs disk space. With false, the balancer moves it.",
                        "const copyExistingData = true;",
                        "const hasShardKey = (_id, key) => db.getSiblingDB(\"config\").collections.findOne({_id, key, unsplittable: {$ne: true}});"));
        if (plan.sharded().stream()
                .anyMatch(
                        each -> each.analysis().data().collection().currentKey().isPresent())) {
            lines.add("const isSharded = _id => hasShardKey(_id, {$exists: true});");
        }
        if (plan.sharded().stream()
                .anyMatch(each -> each.choice().candidate().key().isHashed(0))) {
            lines.add("// Keep the balancer on: copying divides hash values equally, which leaves skewed data uneven.");
        }
        if (plan.sharded().stream().anyMatch(PlanScript::isTimeSeries)) {
            lines.add(
                    "// mongorestore rejects a time series that exists. Before a restore, set this to true; afterwards, run the script with false.");
            lines.add("const skipTimeSeries = false;");
        }
        lines.addAll(CollectionDefinition.FUNCTION);
        if (plan.provisional()) {
            lines.add("// This plan rests on the log or profile of a shard. Set this to true to apply it.");
            lines.add("const keysConfirmed = false;");
        }
        if (plan.sharded().stream().anyMatch(DatabasePlan.ShardedCollection::zoned)) {
            List<String> steps = assignShards(plan.zoning().orElseThrow());
            lines.addAll(plan.provisional() ? ifConfirmed(steps, "Skipped the assignment of shards to zones.") : steps);
        }
        plan.sharded().forEach(collection -> {
            lines.add("");
            List<String> steps = isTimeSeries(collection)
                    ? guarded(
                            "!skipTimeSeries",
                            steps(plan, collection),
                            "Skipped the time series " + collection.namespace() + ".")
                    : steps(plan, collection);
            lines.addAll(doubt(plan, collection)
                    .map(reason -> ifConfirmed(steps, "Skipped " + collection.namespace() + ". " + reason))
                    .orElse(steps));
        });
        return Collections.unmodifiableList(lines);
    }

    /** Returns why a collection's steps need confirmation. Keys are chosen together, so one shard's log affects all. */
    static Optional<String> doubt(DatabasePlan plan, DatabasePlan.ShardedCollection collection) {
        if (!plan.provisional()) {
            return Optional.empty();
        }
        return Advice.shardLogWarning(collection.analysis(), collection.choice().candidate())
                .or(() -> Optional.of(PROVISIONAL_WARNING));
    }

    private static boolean isTimeSeries(DatabasePlan.ShardedCollection collection) {
        return collection.analysis().data().collection().isTimeSeries();
    }

    private static List<String> ifConfirmed(List<String> steps, String otherwise) {
        return guarded("keysConfirmed", steps, otherwise);
    }

    private static List<String> guarded(String condition, List<String> steps, String otherwise) {
        List<String> lines = new ArrayList<>(List.of("if (" + condition + ") {"));
        steps.forEach(line -> lines.add("  " + line));
        lines.addAll(List.of("} else {", "  print(" + Formats.quote(otherwise) + ");", "}"));
        return lines;
    }

    /** Puts no shard in two zones, and assigns none if the operator has placed any of the zones. */
    private static List<String> assignShards(Zoning zoning) {
        return List.of(
                "{",
                "  // One zone for each shard, in the order of listShards. Reorder them to match the shards' locations.",
                "  const zones = " + ShellCommands.quoteAll(zoning.zoneOfEachShard()) + ";",
                "  const shards = " + ShellCommands.ACTIVE_SHARDS + ";",
                "  const existing = zones.filter(zone => shards.some(shard => (shard.tags || []).includes(zone)));",
                "  const added = existing.length > 0 ? [] : zones.slice(0, shards.length);",
                "  const missing = zones.find(zone => !existing.includes(zone) && !added.includes(zone));",
                "  if (missing) throw new Error(`Zone ${missing} has no shard. Assign each zone with sh.addShardToZone(), and run the script again.`);",
                "  for (const [i, zone] of added.entries()) sh.addShardToZone(shards[i]._id, zone);",
                "}");
    }

    /**
     * Returns whether the collection gets {@code globalUniqueIndexes}. It does even without such an index, so that one
     * that the application adds later is enforced. With zones it would need a zone, and a time series has no unique index.
     */
    static boolean makesUniqueIndexesGlobal(DatabasePlan plan, DatabasePlan.ShardedCollection collection) {
        return plan.scenario().target() == Product.OSTRAKA
                && !collection.zoned()
                && !spreadsWithZones(collection)
                && !isTimeSeries(collection);
    }

    /** Returns whether zones spread the collection's busiest values. */
    static boolean spreadsWithZones(DatabasePlan.ShardedCollection collection) {
        return collection.colocateWith().isEmpty()
                && collection.choice().lookupIndexes().isEmpty()
                && collection.analysis().data().collection().colocated().isEmpty()
                && Advice.spreadsWithZones(
                        collection.analysis(), collection.choice().candidate());
    }

    /** Returns the steps for a collection that is not sharded, which a second run must skip. */
    private static List<String> shard(
            DatabasePlan plan, DatabasePlan.ShardedCollection collection, ShellCommands commands) {
        List<String> lines = new ArrayList<>(commands.shard(makesUniqueIndexesGlobal(plan, collection)));
        if (collection.colocateWith().isEmpty() && !collection.zoned()) {
            commands.redistribute()
                    .ifPresent(command -> lines.addAll(List.of(
                            "if (copyExistingData && " + commands.handle() + ".estimatedDocumentCount() >= "
                                    + MIN_REDISTRIBUTED_DOCUMENTS + ") {",
                            "  " + command,
                            "}")));
        }
        return lines;
    }

    private static List<String> steps(DatabasePlan plan, DatabasePlan.ShardedCollection collection) {
        ShellCommands commands =
                new ShellCommands(collection.analysis(), collection.choice().candidate());
        ShardKey key = collection.choice().key();
        CollectionInfo info = collection.analysis().data().collection();
        List<String> lines = new ArrayList<>(
                List.of("// " + Formats.name(collection.namespace().collection())));
        lines.addAll(commands.definition());
        String lacksKey = "if (!hasShardKey(" + commands.storedNamespace() + ", " + commands.storedKey() + ")) {";
        // A collection that is sharded in the source is not on an empty cluster or after a restore.
        lines.add(info.currentKey().isEmpty() ? lacksKey : "if (!isSharded(" + commands.storedNamespace() + ")) {");
        shard(plan, collection, commands).forEach(line -> lines.add("  " + line));
        if (info.currentKey().isPresent() && !info.isShardedBy(key)) {
            lines.add("} else " + lacksKey);
            if (plan.scenario().target() == Product.OSTRAKA && !info.isTimeSeries()) {
                lines.add("  " + commands.leaveGroup(info.currentKey().get()));
            }
            commands.setKey().forEach(line -> lines.add("  " + line));
        }
        lines.add("}");
        if (plan.scenario().target() == Product.OSTRAKA) {
            lines.addAll(commands.existingGlobalIndexes());
            if (info.isShardedBy(key) && collection.zoned() && !info.colocated().isEmpty()) {
                // Only the leader of a group can have zone ranges.
                lines.add(commands.leaveGroup(key));
            }
        }
        if (collection.colocateWith().isPresent()) {
            lines.add(commands.colocateWith(collection.colocateWith().get()));
        } else if (collection.zoned()) {
            Zoning zoning = plan.zoning().orElseThrow();
            zoning.zones().forEach(zone -> lines.add(commands.zoneRange(zone.min(key), zone.max(key), zone.name())));
            lines.addAll(commands.warnOfOtherValues(
                    zoning.field(),
                    zoning.zones().stream().map(Zoning.Zone::name).toList()));
        } else if (spreadsWithZones(collection)) {
            lines.addAll(commands.spreadDominantValues());
        }
        collection.choice().lookupIndexes().forEach(index -> lines.add(commands.globalIndex(index.key())));
        return lines;
    }
}
