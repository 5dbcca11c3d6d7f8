package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Dataset.IndirectUse;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.Query;
import io.ostraka.query.filter.FilterBounds;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds the statements of a workload that fail or change their meaning under a shard key. */
@NullMarked
final class BrokenStatements {
    private static final double UPDATE_PENALTY = 0.3;
    private static final double MERGE_PENALTY = 0.05;

    /** A statement that counts against every key needs only a warning. */
    private static final double WARNING_PENALTY = 0.01;

    private final Dataset data;
    private final List<Candidate.Cost> costs = new ArrayList<>();

    private BrokenStatements(Dataset data) {
        this.data = data;
    }

    static List<Candidate.Cost> under(ShardKey key, Dataset data, Product target) {
        BrokenStatements broken = new BrokenStatements(data);
        List<FieldPath> paths = key.fields().stream().map(FieldPath::of).toList();
        broken.checkUpdates(paths);
        if (!data.collection().isShardedBy(key)
                && !paths.stream().allMatch(path -> path.first().equals("_id"))) {
            broken.checkMerges(target);
        }
        broken.checkCommands(target);
        return broken.costs;
    }

    private void checkUpdates(List<FieldPath> key) {
        addUpdate(
                query -> key.stream().anyMatch(query::modifies),
                "failing updates",
                " has multi: true, so it fails if it changes a key field (update one document at a time)");
        addUpdate(
                query -> query.multiUpsert()
                        && !FilterBounds.equalities(query.filter()).keySet().containsAll(key),
                "failing upserts",
                " is a multi-document upsert without the whole key, which fails");
    }

    private void checkMerges(Product target) {
        addUse(
                IndirectUse.DEFAULT_MERGE,
                "changed $merge",
                MERGE_PENALTY,
                "a $merge without 'on' will also match by the shard key, and fails unless its documents have every key field");
        if (target == Product.MONGODB) {
            addUse(
                    IndirectUse.MERGE_ON_ID,
                    "failing $merge",
                    MERGE_PENALTY,
                    "a $merge on _id alone can fail when it inserts (remove 'on', and give its documents every key field)");
        }
    }

    private void checkCommands(Product target) {
        if (data.collection().currentKey().isPresent()) {
            return;
        }
        addUse(
                IndirectUse.RENAME_TARGET,
                "replaced by rename",
                WARNING_PENALTY,
                "a renameCollection replaces the collection, which discards its shard key (shard the replacement first)");
        if (target == Product.MONGODB) {
            addUse(
                    IndirectUse.DISTINCT_IN_TRANSACTION,
                    "failing distinct",
                    WARNING_PENALTY,
                    "a distinct in a transaction fails on a sharded collection (use $group)");
            addUse(
                    IndirectUse.MAP_REDUCE,
                    "failing mapReduce",
                    WARNING_PENALTY,
                    "a mapReduce writes the collection, which fails unless the key is _id and the output mode is merge or reduce (use $merge)");
        }
    }

    private void addUpdate(Predicate<Query> fails, String name, String reason) {
        Stream.concat(data.queries().stream(), data.rareMultiUpdates().stream())
                .filter(query -> query.flags().contains(Query.Flag.MULTI))
                .filter(fails)
                .findFirst()
                .ifPresent(query -> costs.add(
                        new Candidate.Cost(name, UPDATE_PENALTY, Formats.excerpt(query.shape()) + reason, true)));
    }

    private void addUse(IndirectUse use, String name, double penalty, String explanation) {
        if (data.indirectUses().contains(use)) {
            costs.add(new Candidate.Cost(name, penalty, explanation, true));
        }
    }
}
