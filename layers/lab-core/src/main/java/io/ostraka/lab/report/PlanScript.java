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
import org.jspecify.annotations.NullMarked;

/** Writes the mongosh script that applies a database plan. */
@NullMarked
final class PlanScript {
    private static final int MIN_REDISTRIBUTED_DOCUMENTS = 1_000;

    private PlanScript() {}

    static List<String> of(DatabasePlan plan) {
        if (plan.sharded().isEmpty()) {
            return List.of("// No collection needs to be sharded.");
        }
        List<String> lines = new ArrayList<>(List.of(
                "// Copying spreads existing data at once, but needs disk space. With false, the balancer moves it.",
                "const copyExistingData = true;"));
        plan.zoning()
                .filter(Zoning::applied)
                .ifPresent(zoning -> lines.addAll(List.of(
                        "// One zone for each shard, in the order of listShards. Reorder them to match the shards' locations.",
                        ShellCommands.assignShards(zoning.zones().stream()
                                .flatMap(zone -> Collections.nCopies(zone.shards(), zone.name()).stream())
                                .toList()))));
        plan.sharded().forEach(collection -> {
            lines.add("");
            lines.addAll(steps(plan, collection));
        });
        return lines;
    }

    private static List<String> steps(DatabasePlan plan, DatabasePlan.ShardedCollection collection) {
        ShellCommands commands =
                new ShellCommands(collection.analysis(), collection.choice().candidate());
        ShardKey key = collection.choice().key();
        CollectionInfo info = collection.analysis().data().collection();
        List<String> lines = new ArrayList<>(
                List.of("// " + Formats.name(collection.namespace().collection())));
        info.currentKey()
                .filter(current ->
                        plan.scenario().target() == Product.OSTRAKA && !current.equals(key) && !info.isTimeSeries())
                .ifPresent(current -> lines.add(commands.leaveGroup(current)));
        lines.addAll(commands.setKey());
        if (collection.colocateWith().isPresent()) {
            lines.add(commands.colocateWith(collection.colocateWith().get()));
        } else if (collection.zoned()) {
            plan.zoning()
                    .orElseThrow()
                    .zones()
                    .forEach(zone -> lines.add(commands.zoneRange(zone.min(key), zone.max(key), zone.name())));
        } else if (info.colocated().isEmpty()) {
            commands.redistribute()
                    .ifPresent(command -> lines.addAll(List.of(
                            "if (copyExistingData && " + commands.handle() + ".estimatedDocumentCount() >= "
                                    + MIN_REDISTRIBUTED_DOCUMENTS + ") {",
                            "  " + command,
                            "}")));
            lines.addAll(commands.spreadDominantValues());
        }
        collection.choice().lookupIndexes().forEach(index -> lines.add(commands.globalIndex(index.key())));
        return lines;
    }
}
