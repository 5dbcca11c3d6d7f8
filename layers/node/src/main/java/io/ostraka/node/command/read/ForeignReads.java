package io.ostraka.node.command.read;

import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.catalog.ResolvedView;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.CollectionSource;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.KeyJoins;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.pipeline.SearchMetaVariable;
import io.ostraka.query.pipeline.ViewBoundary;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.ForeignCollections;
import io.ostraka.query.run.RunContext;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/**
 * Reads other collections from the command's snapshot. Views have their current definition even in an earlier snapshot,
 * because an earlier one may show what the user can no longer read.
 */
public final class ForeignReads implements ForeignCollections {
    private final Snapshot snapshot;
    private final Catalog current;
    private final String database;
    private final RunContext context;
    private final Permit permit;
    private final SnapshotOpener opener;
    private final Operation operation;

    private ForeignReads(
            Snapshot snapshot,
            Catalog current,
            String database,
            RunContext context,
            SnapshotOpener opener,
            Operation operation) {
        this.opener = opener;
        this.operation = operation;
        this.permit = operation.client().permit();
        this.snapshot = snapshot;
        this.current = current;
        this.database = database;
        this.context = context;
    }

    /** Returns a context for a snapshot, which must outlive the streams opened from it. */
    public static RunContext in(
            SnapshotOpener opener,
            Operation operation,
            Snapshot snapshot,
            Catalog current,
            String database,
            RunContext context) {
        return context.with(new ForeignReads(snapshot, current, database, context, opener, operation));
    }

    /** Refuses a router's pipeline unless this shard holds all foreign documents that it can join. */
    static void checkColocated(
            AggregateRequest request, Pipeline pipeline, Snapshot snapshot, Catalog current, Operation operation) {
        if (operation.options().shardVersion().isEmpty()) {
            return;
        }
        Optional<Ownership> source = pipeline.readsOthers()
                ? snapshot.catalog().find(request.namespace()).flatMap(CollectionEntry::ownership)
                : Optional.empty();
        if (source.isPresent()) {
            KeyJoins joins = KeyJoins.of(
                    pipeline,
                    source.get().key(),
                    join -> snapshot.find(new Namespace(request.database(), join.collection()))
                            .filter(entry -> !isView(current, entry.namespace()))
                            .flatMap(CollectionEntry::ownership)
                            .filter(foreign -> holdsMatches(source.get(), join, foreign))
                            .isPresent());
            if (joins.rest(pipeline).readsOthers()) {
                throw ErrorCode.NAMESPACE_CANNOT_BE_SHARDED.because(
                        "A collection is not colocated with %s on this shard, so the router must join it",
                        request.namespace());
            }
            return;
        }
        for (String name : Pipeline.collectionsNamed(request.pipeline())) {
            Namespace foreign = new Namespace(request.database(), name);
            if (isView(current, foreign)
                    || snapshot.readable(foreign)
                            .filter(entry ->
                                    !entry.isView() && entry.ownership().isEmpty())
                            .isEmpty()) {
                throw ErrorCode.NAMESPACE_CANNOT_BE_SHARDED.because(
                        "%s is not an unsharded collection on this shard, so the router must join it", foreign);
            }
        }
    }

    private static boolean isView(Catalog catalog, Namespace namespace) {
        return catalog.find(namespace).filter(CollectionEntry::isView).isPresent();
    }

    private static boolean holdsMatches(Ownership local, KeyJoins.Join join, Ownership foreign) {
        return join.matches(local.key(), foreign.key())
                && !foreign.isPrepared()
                && foreign.committing().isEmpty()
                && local.owned().asList().stream()
                        .allMatch(range ->
                                foreign.owned().covers(local.key().bounds().firstValuesIn(range, foreign.key())));
    }

    @Override
    public DocumentStream read(Optional<String> collection, List<RawDocument> stages, BsonDocument let) {
        RunContext own = context.with(this);
        Optional<ResolvedView> shown =
                collection.flatMap(name -> ResolvedView.of(current, new Namespace(database, name)));
        shown.ifPresent(resolved -> {
            Namespace name = new Namespace(database, collection.orElseThrow());
            ViewBoundary.enter(permit, name, resolved.source(), resolved.pipeline());
            ViewBoundary.checkCollation(name, resolved.pipeline(), resolved.collation(), context.collation());
        });
        List<RawDocument> all = shown.map(resolved -> ViewBoundary.join(resolved.pipeline(), stages, let.keySet()))
                .orElse(stages);
        Optional<String> searched =
                shown.map(resolved -> resolved.source().collection()).or(() -> collection);
        Pipeline pipeline = Pipeline.optimized(
                all,
                SearchMetaVariable.bind(
                        all, Variables.of(let, context), counting -> read(searched, counting, new BsonDocument())));
        if (collection.isEmpty()) {
            return ChargedStream.ofPipeline(pipeline.open(DocumentStream.of(List.of()), own), all, let, own);
        }
        Namespace source = shown.map(ResolvedView::source).orElseGet(() -> new Namespace(database, collection.get()));
        permit.check(source);
        opener.checkHistory(operation, snapshot, source);
        Optional<ReadableCollection> stored = snapshot.readable(source).filter(entry -> !entry.isView());
        if (pipeline.search().isPresent()) {
            Pipeline ordered = CollectionSource.inNeutralSearchOrder(pipeline, stored, own);
            DocumentStream found =
                    opener.search(snapshot, stored, ordered.search().orElseThrow(), own, operation);
            return ChargedStream.ofPipeline(ordered.open(found, own), all, let, own);
        }
        Pipeline.Pushdown pushdown = CollectionSource.pushdown(pipeline, snapshot, stored, own, this::query);
        Selection selection = Selection.of(query(pushdown), own);
        DocumentStream documents = stored.map(entry -> selection.open(snapshot, entry))
                .map(Execution::documents)
                .orElseGet(() -> DocumentStream.of(List.of()));
        return ChargedStream.ofPipeline(pushdown.rest().open(documents, own), all, let, own);
    }

    private FindQuery query(Pipeline.Pushdown pushdown) {
        return new FindQuery(
                pushdown.filter(),
                pushdown.sort(),
                Optional.empty(),
                0,
                pushdown.limit(),
                Optional.empty(),
                false,
                false,
                context.collation(),
                pushdown.told());
    }
}
