package io.ostraka.node.command.index;

import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.DropIndexesRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexDefinition;
import java.util.List;

/**
 * Implements {@code dropIndexes}.
 *
 * <pre>{ dropIndexes: name, index: "*" | name | [ name, … ] | key }  →  { nIndexesWas }</pre>
 */
public final class DropIndexesCommand extends DeclaredCommand<DropIndexesRequest> {
    private final Snapshots snapshots;
    private final PlacementGuard guard;
    private final IndexWriter indexWriter;

    public DropIndexesCommand(Snapshots snapshots, PlacementGuard guard, IndexWriter indexWriter) {
        super(CatalogSpecs.DROP_INDEXES);
        this.snapshots = snapshots;
        this.guard = guard;
        this.indexWriter = indexWriter;
    }

    @Override
    public RawDocument run(DropIndexesRequest request, Operation operation) {
        Namespace namespace = new Namespace(request.database(), request.collection());
        guard.arrive(operation, namespace);
        Buckets.reject(snapshots.catalog(), namespace);
        int before = switch (request.which()) {
            case DropIndexesRequest.Which.All _ -> indexWriter.dropAll(namespace, operation);
            case DropIndexesRequest.Which.Named(var names) -> indexWriter.drop(namespace, names, operation);
            case DropIndexesRequest.Which.ByKey(var pattern) ->
                indexWriter.drop(namespace, List.of(named(namespace, pattern)), operation);
        };
        return new RawBuilder().put("nIndexesWas", before).build();
    }

    private String named(Namespace namespace, RawDocument pattern) {
        CollectionEntry entry = snapshots.catalog().get(namespace);
        entry.checkIsCollection();
        List<String> names = IndexDefinition.withKey(entry.listedIndexes(), IndexEntry::definition, pattern).stream()
                .map(IndexEntry::name)
                .distinct()
                .toList();
        if (names.isEmpty()) {
            throw INDEX_NOT_FOUND.because("can't find index with key: %s", pattern);
        }
        if (names.size() > 1) {
            throw ErrorCode.AMBIGUOUS_INDEX_KEY_PATTERN.because(
                    "%d indexes found for key: %s, identify by name instead: %s", names.size(), pattern, names);
        }
        return names.getFirst();
    }
}
