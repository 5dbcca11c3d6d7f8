package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Difference;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.mover.OplogBatch;
import io.ostraka.sharding.reshard.RoutedEntry.Placed;
import io.ostraka.sharding.reshard.RoutedEntry.Removal;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Finds the recipients that an oplog entry of a resharding donor concerns. Immutable. */
@NullMarked
final class EntryRouter {
    private final ReshardPlan plan;
    private final RoutingTable table;

    EntryRouter(ReshardPlan plan, RoutingTable table) {
        this.plan = plan;
        this.table = table;
    }

    /** Returns nothing for an entry of another collection or of a migration. The result outlives the snapshot. */
    Optional<RoutedEntry> route(Snapshot snapshot, CollectionEntry collection, OplogRow entry) {
        OplogRow.Header header = entry.header();
        if (OplogBatch.isWriteTo(plan.uuid(), header)) {
            return Optional.of(routeWrite(snapshot, collection, entry));
        }
        return OplogBatch.isResultIn(plan.uuid(), header)
                ? Optional.of(routed(entry, Optional.empty(), Optional.empty()))
                : Optional.empty();
    }

    private RoutedEntry routeWrite(Snapshot snapshot, CollectionEntry collection, OplogRow entry) {
        boolean stays = keepsOwner(collection, entry.header());
        boolean superseded = OplogImages.isSuperseded(snapshot.store(), collection.ident(), entry);
        if (stays && superseded) {
            return routed(entry, Optional.empty(), Optional.empty());
        }
        RawDocument documentKey = entry.header().documentKey().orElseThrow();
        Optional<StoredRecord> current = currentRecord(snapshot, collection, documentKey.find("_id"));
        Optional<Placed> written = superseded ? Optional.empty() : entry.after().map(this::place);
        if (stays) {
            return routed(entry, written, Optional.empty());
        }
        // A later entry brings a superseded record, and the new owner gets no deletion.
        Optional<Placed> survivor = current.filter(
                        found -> !superseded || !entry.header().recordId().equals(Optional.of(found.id())))
                .map(found -> place(found.document()))
                .filter(found -> !written.map(Placed::owner).equals(Optional.of(found.owner())));
        return routed(
                entry,
                written,
                Optional.of(new Removal(documentKey.compact(), formerOwner(collection, entry), survivor)));
    }

    /** Whether a write is known to remove the document from no recipient. */
    private boolean keepsOwner(CollectionEntry collection, OplogRow.Header header) {
        if (header.kind() != OplogRow.Kind.UPDATE) {
            return header.kind() == OplogRow.Kind.INSERT;
        }
        return table.shards().size() == 1
                || header.update()
                        .filter(update -> !collection.isTimeSeries() && update.find(Difference.INEXACT) == null)
                        .filter(update ->
                                !Difference.mayChange(update, plan.key().fields()))
                        .isPresent();
    }

    /** Without a pre-image, an entry shows the previous values of only {@code _id} and the current shard key. */
    private Optional<ShardId> formerOwner(CollectionEntry collection, OplogRow entry) {
        if (table.shards().size() == 1) {
            return table.shards().stream().findFirst();
        }
        if (collection.isTimeSeries()) {
            return Optional.empty();
        }
        ShardKey key = plan.key();
        RawDocument documentKey = entry.header().documentKey().orElseThrow();
        boolean shown =
                key.fields().stream().allMatch(field -> !field.contains(".") && documentKey.find(field) != null);
        return entry.before()
                .or(() -> shown ? Optional.of(documentKey) : Optional.empty())
                .map(before -> table.ownerOf(key.keyOfStored(before)));
    }

    /** Migrations can bring two documents with one {@code _id} to a shard. A deletion must not remove both from the copy. */
    private Optional<StoredRecord> currentRecord(Snapshot snapshot, CollectionEntry collection, RawCursor id) {
        List<StoredRecord> current = Lookup.isUnique(collection)
                ? List.of()
                : Lookup.all(snapshot, collection, collection.collation().key(id));
        if (current.size() > 1) {
            throw RecipientOperation.sameId(plan.namespace(), id.value());
        }
        return current.stream().findFirst();
    }

    private Placed place(RawDocument document) {
        return new Placed(table.ownerOf(plan.key().keyOf(document)), document.compact());
    }

    private static RoutedEntry routed(OplogRow entry, Optional<Placed> written, Optional<Removal> removal) {
        OplogRow.Header header = entry.header();
        return new RoutedEntry(
                entry.time(),
                entry.number(),
                header.statement().map(of -> new OplogRow.Statement(of.lsid().compact(), of.txnNumber(), of.number())),
                written,
                header.recordId().filter(_ -> header.kind() == OplogRow.Kind.UPDATE),
                removal);
    }
}
