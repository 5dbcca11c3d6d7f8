package io.ostraka.sharding.shard;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a resharding on one shard, in one proposal: the copy takes the collection's name. The original is dropped or, if the
 * operation is reversible, becomes the copy of the revert. The first refresh that sees the new placement does this.
 */
final class ReshardSwap {
    private static final Logger LOG = LoggerFactory.getLogger(ReshardSwap.class);

    private final ReshardPlan plan;
    private final RoutingTable table;
    private final ShardId shard;

    private ReshardSwap(ReshardPlan plan, RoutingTable table, ShardId shard) {
        this.plan = plan;
        this.table = table;
        this.shard = shard;
    }

    /** What is to be done for a placement that was just learnt, if a resharding made it and it is not done yet. */
    static Optional<ReshardSwap> of(Snapshot snapshot, RoutingTable table, ShardId shard) {
        boolean isRight = snapshot.find(table.namespace())
                .filter(entry -> entry.uuid().equals(table.head().uuid()))
                .isPresent();
        if (isRight) {
            return Optional.empty();
        }
        for (Namespace rows : List.of(ReshardRows.DONORS, ReshardRows.RECIPIENTS)) {
            for (BsonDocument row : StoredRows.all(snapshot, rows)) {
                ReshardPlan plan = ReshardRows.plan(row);
                if (plan.newUuid().equals(table.head().uuid())) {
                    return Optional.of(new ReshardSwap(plan, table, shard));
                }
            }
        }
        return Optional.empty();
    }

    /** What is changed, documents and all. */
    List<Namespace> collections() {
        return Stream.concat(
                        Stream.of(ReshardRows.DONORS, ReshardRows.RECIPIENTS, plan.namespace(), plan.hidden()),
                        plan.reversal().map(reversal -> reversal.plan().hidden()).stream())
                .toList();
    }

    /** Whether nothing of the collection will be here. */
    boolean onlyGives(Snapshot snapshot) {
        return snapshot.find(plan.hidden()).isEmpty();
    }

    /** @param evaluation of a write of {@link #collections} */
    void take(AtomicWrite.Evaluation evaluation) {
        Namespace namespace = plan.namespace();
        Optional<CollectionEntry> now = evaluation.snapshot().find(namespace);
        if (now.filter(entry -> entry.uuid().equals(plan.newUuid())).isPresent()) {
            return;
        }
        BsonDocument id = plan.toBson();
        Optional<CollectionEntry> copy = evaluation
                .snapshot()
                .find(plan.hidden())
                .filter(entry -> entry.uuid().equals(plan.newUuid()));
        if (copy.isEmpty()
                && now.filter(entry -> !entry.uuid().equals(plan.uuid())).isPresent()) {
            LogEvent.log(
                    LOG.atError(),
                    20_000_061,
                    "Collection {namespace} was recreated, so resharding operation {operationId} does not replace it",
                    namespace,
                    plan.id());
            return;
        }
        Optional<ReshardPlan> revert = plan.reversal().map(ReshardPlan.Reversal::plan);
        if (now.isPresent() && revert.isPresent() && revert.get().recipients().contains(shard)) {
            evaluation.demote(
                    namespace,
                    revert.get().hidden(),
                    revert.get().newUuid(),
                    revert.get().ownershipOfCopy());
            evaluation.put(ReshardRows.RECIPIENTS, ReshardRows.recipient(revert.get()));
        } else {
            evaluation.drop(namespace);
        }
        if (copy.isPresent()) {
            evaluation.promote(
                    namespace,
                    plan.hidden(),
                    Ownership.of(table.key(), table.versionOf(shard), table.rangesOf(shard))
                            .withGlobalIndexes(table.head().globalIndexes())
                            .withRetainedKey(revert.map(ReshardPlan::key)));
            revert.ifPresent(back -> evaluation.put(
                    ReshardRows.DONORS,
                    ReshardRows.donor(back, evaluation.snapshot().time())));
        }
        boolean unusedGave = evaluation.delete(ReshardRows.DONORS, id.get("_id"));
        boolean unusedTook = evaluation.delete(ReshardRows.RECIPIENTS, id.get("_id"));
    }
}
