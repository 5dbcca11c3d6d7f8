package io.ostraka.sharding.catalog;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Changes the global indexes in {@code config.collections}. Thread-safe. */
@NullMarked
public final class GlobalIndexCatalog {
    private final ClusterCatalog catalog;

    public GlobalIndexCatalog(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /** Takes the locks of the builds and drops that the previous primary left unfinished. */
    public void restoreLocks() {
        catalog.collections(Optional.empty())
                .forEach(row -> catalog.indexLocks().update(row.namespace(), row.globalIndexes()));
    }

    /**
     * Replaces the indexes of a collection. If routers and shards must learn of the change, the collection gets a new generation. To
     * start a build or a drop, the caller must hold a lock that excludes migrations.
     */
    public void update(Namespace namespace, Function<CollectionRow, List<StoredGlobalIndex>> change) {
        catalog.locked(namespace, () -> {
            CollectionRow row = catalog.collection(namespace)
                    .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_FOUND.because("Collection '%s' was dropped", namespace));
            BsonDocument next = row.document().clone();
            List<StoredGlobalIndex> indexes = change.apply(row);

            StoredGlobalIndex.putInto(next, indexes);
            boolean publishes = !StoredGlobalIndex.published(next).equals(StoredGlobalIndex.published(row.document()));
            if (publishes) {
                next = CollectionRow.of(next)
                        .refined(
                                row.key(),
                                new Generation(
                                        catalog.ids().objectId(),
                                        catalog.store().tick()),
                                catalog.clock().wallMillis())
                        .document();
            }
            CollectionPlacement placement = catalog.require(namespace);
            List<CatalogStore.Change> changes =
                    new ArrayList<>(List.of(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, next)));
            for (StoredGlobalIndex index : indexes) {
                if (row.globalIndexes().stream()
                        .anyMatch(former -> former.entries().equals(index.entries())
                                && !former.zone().equals(index.zone()))) {
                    index.zoneRange().ifPresent(changes::add);
                }
            }
            catalog.store().commit(changes);
            if (publishes) {
                catalog.remember(placement.with(CollectionRow.of(next)));
            }
            catalog.indexLocks().update(namespace, indexes);
            return null;
        });
    }

    /** Changes one index, if it still exists. */
    public void update(Namespace namespace, StoredGlobalIndex index, UnaryOperator<StoredGlobalIndex> change) {
        update(
                namespace,
                row -> row.globalIndexes().stream()
                        .map(each -> each.entries().equals(index.entries()) ? change.apply(each) : each)
                        .toList());
    }

    /** Returns the current version of an index. */
    public Optional<StoredGlobalIndex> find(Namespace namespace, StoredGlobalIndex index) {
        return catalog.collection(namespace).stream()
                .flatMap(row -> row.globalIndexes().stream())
                .filter(each -> each.entries().equals(index.entries()))
                .findFirst();
    }
}
