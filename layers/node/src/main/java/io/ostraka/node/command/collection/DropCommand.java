package io.ostraka.node.command.collection;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.local.Profiles;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshots;
import java.util.Optional;

/**
 * Implements {@code drop}.
 *
 * <pre>{ drop: name }  →  { nIndexesWas, ns }</pre>
 *
 * A missing collection is not an error. Dropping the buckets of a time series drops the time series.
 */
public final class DropCommand extends DeclaredCommand<Namespace> {
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final CollectionWriter collectionWriter;
    private final Profiles profiles;

    public DropCommand(
            Snapshots snapshots, PlacementGuard guard, CollectionWriter collectionWriter, Profiles profiles) {
        super(CatalogSpecs.DROP);
        this.snapshots = snapshots;
        this.guard = guard;
        this.collectionWriter = collectionWriter;
        this.profiles = profiles;
    }

    @Override
    public RawDocument run(Namespace named, Operation operation) {
        Namespace namespace = Buckets.of(snapshots.catalog(), named)
                .map(buckets -> buckets.series().namespace())
                .orElse(named);
        guard.arrive(operation, namespace);
        if (Profiles.isOne(namespace)) {
            boolean there = profiles.drop(namespace);
            return there
                    ? new RawBuilder()
                            .put("nIndexesWas", 0)
                            .put("ns", namespace.toString())
                            .build()
                    : RawDocument.EMPTY;
        }
        Optional<CollectionEntry> entry = snapshots.catalog().find(namespace);
        RawBuilder reply = new RawBuilder();
        if ((entry.isPresent() || CollectionUuid.of(operation).isPresent())
                && collectionWriter.drop(namespace, operation)
                && entry.isPresent()) {
            reply.put("nIndexesWas", entry.get().indexes().size()).put("ns", namespace.toString());
        }
        return reply.build();
    }
}
