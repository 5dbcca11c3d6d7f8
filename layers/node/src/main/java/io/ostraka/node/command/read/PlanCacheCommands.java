package io.ostraka.node.command.read;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.read.PlanCacheRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.command.support.FindQueryParser;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanCache;
import io.ostraka.query.plan.QueryShape;
import io.ostraka.query.projection.Projection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Implements the plan cache and index filter commands, and {@code $planCacheStats}.
 *
 * <pre>
 * { planCacheClear: name, query?, sort?, projection?, collation? }  →  { }
 * { planCacheListFilters: name }  →  { filters: [ { query, sort, projection, collation?, indexes } ] }
 * { planCacheSetFilter: name, query, sort?, projection?, collation?, indexes: [ name | keyPattern ] }  →  { }
 * { planCacheClearFilters: name, query?, sort?, projection?, collation? }  →  { }
 * </pre>
 */
public final class PlanCacheCommands {

    @FunctionalInterface
    private interface Rule {
        RawDocument run(PlanCacheRequest request, ReadableCollection collection);
    }

    private final Snapshots snapshots;
    private final Supplier<String> address;
    private final PlanCache plans;

    public PlanCacheCommands(Snapshots snapshots, Supplier<String> address) {
        this.snapshots = snapshots;
        this.address = address;
        plans = snapshots.plans();
    }

    public List<Command<?>> all() {
        return List.of(
                command(CatalogSpecs.PLAN_CACHE_CLEAR, this::clear, RawDocument.EMPTY),
                command(CatalogSpecs.PLAN_CACHE_CLEAR_FILTERS, this::clearFilters, RawDocument.EMPTY),
                command(CatalogSpecs.PLAN_CACHE_LIST_FILTERS, this::list, shown(List.of())),
                command(CatalogSpecs.PLAN_CACHE_SET_FILTER, this::set, RawDocument.EMPTY));
    }

    private static Optional<FindQuery> query(PlanCacheRequest request, ReadableCollection collection) {
        if (request.query().isEmpty()) {
            if (request.sort().isPresent() || request.projection().isPresent()) {
                throw BAD_VALUE.because("'sort' and 'projection' require 'query'");
            }
            return Optional.empty();
        }
        FindQuery query = FindQueryParser.of(
                        request.query().get(), request.sort().orElse(RawDocument.EMPTY), Optional.empty())
                .collated(request.collation()
                        .map(each -> Collation.of(Optional.of(each)))
                        .orElse(collection.collation()));
        return Optional.of(request.projection()
                .filter(each -> !each.isEmpty())
                .map(each -> query.projected(Projection.parseFind(each)))
                .orElse(query));
    }

    private RawDocument clear(PlanCacheRequest request, ReadableCollection collection) {
        query(request, collection)
                .ifPresentOrElse(
                        query -> plans.clear(collection.ident(), QueryShape.plain(query)),
                        () -> plans.clear(collection.ident()));
        return RawDocument.EMPTY;
    }

    private RawDocument clearFilters(PlanCacheRequest request, ReadableCollection collection) {
        plans.unfilter(collection.ident(), query(request, collection).map(QueryShape::plain));
        return RawDocument.EMPTY;
    }

    private RawDocument set(PlanCacheRequest request, ReadableCollection collection) {
        FindQuery query =
                query(request, collection).orElseThrow(() -> BAD_VALUE.because("required field query missing"));
        BsonArray indexes = request.indexes().orElseThrow(() -> BAD_VALUE.because("required field indexes missing"));
        if (indexes.isEmpty()) {
            throw BAD_VALUE.because("required field indexes must contain at least one index");
        }
        for (var index : indexes) {
            boolean named = index.isString() && !index.asString().getValue().isEmpty();
            if (!named && !(index.isDocument() && !index.asDocument().isEmpty())) {
                throw BAD_VALUE.because("each item in indexes must be a non-empty object or string");
            }
        }
        plans.filter(collection.ident(), new PlanCache.IndexFilter(query, indexes));
        return RawDocument.EMPTY;
    }

    private RawDocument list(PlanCacheRequest request, ReadableCollection collection) {
        return shown(plans.filters(collection.ident()));
    }

    private static RawDocument shown(List<PlanCache.IndexFilter> filters) {
        BsonArray all = new BsonArray();
        for (PlanCache.IndexFilter filter : filters) {
            all.add(words(filter.query()).append("indexes", filter.indexes()));
        }
        return new RawBuilder().put("filters", all).build();
    }

    private static BsonDocument words(FindQuery query) {
        BsonDocument words = new BsonDocument("query", FilterPrinter.print(query.filter()))
                .append("sort", query.sort().toDocument().toBson())
                .append("projection", query.projection().map(Projection::source).orElseGet(BsonDocument::new));
        if (!query.collation().isSimple()) {
            words.append("collation", query.collation().toDocument());
        }
        return words;
    }

    /** {@code $planCacheStats}: a document for each plan. */
    public List<RawDocument> stage(SnapshotOpener.Opened opened, BsonDocument options) {
        if (!options.isEmpty() && !options.keySet().equals(java.util.Set.of("allHosts"))) {
            throw FAILED_TO_PARSE.because("$planCacheStats stage specification must be an empty object");
        }
        List<RawDocument> rows = new ArrayList<>();
        opened.collection().ifPresent(collection -> {
            for (PlanCache.Cached entry : plans.of(collection.ident())) {
                rows.add(RawDocument.of(new BsonDocument("version", new BsonString("1"))
                        .append("queryHash", new BsonString(entry.shape().hash()))
                        .append(
                                "planCacheShapeHash",
                                new BsonString(entry.shape().hash()))
                        .append("planCacheKey", new BsonString(entry.shape().hash()))
                        .append("isActive", BsonBoolean.TRUE)
                        .append("works", new BsonInt64(entry.works()))
                        .append("worksType", new BsonString("works"))
                        .append("timeOfCreation", new BsonDateTime(entry.createdMillis()))
                        .append("createdFromQuery", words(entry.query()))
                        .append("cachedPlan", entry.plan())
                        .append("indexFilterSet", BsonBoolean.valueOf(isFiltered(collection, entry)))
                        .append("host", new BsonString(address.get()))));
            }
        });
        return rows;
    }

    private boolean isFiltered(ReadableCollection collection, PlanCache.Cached entry) {
        return plans.allowed(collection.ident(), entry.query(), List.of()).isPresent();
    }

    private Command<?> command(CommandSpec<PlanCacheRequest> spec, Rule rule, RawDocument withoutCollection) {
        return spec.handleRaw((request, _) -> snapshots
                .catalog()
                .find(new Namespace(request.database(), request.collection()))
                .map(collection -> rule.run(request, collection))
                .orElse(withoutCollection));
    }
}
