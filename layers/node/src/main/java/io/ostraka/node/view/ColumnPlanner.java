package io.ostraka.node.view;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.column.ColumnQuery;
import io.ostraka.query.column.GroupFeeder;
import io.ostraka.query.column.SeriesLimit;
import io.ostraka.query.filter.ExpressionFilters;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.GeoTests;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.pipeline.Dependencies;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.plan.PlanSummary;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Replaces the scan in a plan on a sealed time series with a column scan, unless a stored index is selective. Single-use. */
@NullMarked
final class ColumnPlanner {
    /** A fetch that decodes a block costs as much as scanning this many measurements. */
    private static final int ROWS_PER_FETCH = 512;

    private static final int FEW_FETCHES = 16;
    /** In time order, each fetch needs another block. */
    private static final int MAX_FETCHES_BY_TIME = 1_000;

    private static final int MAX_TOP_ROWS = 10_000;
    private static final List<IndexKeyRange> ALL = List.of(
            new IndexKeyRange(KeyString.builder().before(), KeyString.builder().after()));

    private final Snapshot snapshot;
    private final ReadableCollection collection;
    private final Selection selection;
    private final FindQuery query;
    private final TimeSeries layout;
    private final Pipeline rest;
    private final Optional<Stage.Group> group;
    private final boolean ownsAll;
    /** The rows that the query's skip and limit need, or 0 for all. */
    private final long limit;

    private Optional<SeriesLimit> perSeries;

    private ColumnPlanner(Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        this.snapshot = snapshot;
        this.collection = collection;
        this.selection = selection;
        this.rest = rest;
        query = selection.queryOn(collection);
        layout = collection.parsedOptions().timeSeries();
        group = rest.stages().stream()
                .findFirst()
                .filter(Stage.Group.class::isInstance)
                .map(Stage.Group.class::cast);
        ownsAll = snapshot.hasNoOrphans(collection);
        limit = query.limit() == 0 ? 0 : Math.max(0, query.limit() + query.skip());
        perSeries = SeriesLimit.of(layout, query.sort(), limit, group).filter(_ -> ownsAll || ownsWholeSeries());
    }

    /** Plans a query and the stages after it. Returns empty if the ordinary planner should choose. */
    static Optional<PipelinePlan> plan(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        return of(snapshot, collection, selection, rest).flatMap(ColumnPlanner::choose);
    }

    /** Plans {@code distinct} of a field within the metadata, which needs one match of each series. */
    static Optional<PlanNode> distinct(
            Snapshot snapshot, ReadableCollection collection, Selection selection, FieldPath path) {
        return of(snapshot, collection, selection, new Pipeline(List.of()))
                .filter(planner -> planner.ownsAll
                        && path.length() > 1
                        && planner.layout.metaField().equals(Optional.of(path.first())))
                .flatMap(planner -> {
                    planner.perSeries = Optional.of(new SeriesLimit(1, false));
                    return planner.choose();
                })
                .map(PipelinePlan::plan);
    }

    private static Optional<ColumnPlanner> of(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        FindQuery query = selection.query();
        if (!collection.isInSeriesOrder()
                || !snapshot.store().isSealed(collection.ident())
                || snapshot.store().isLayered(collection.ident())
                || UnbuiltIndexHint.resolve(query, collection)
                        .hint()
                        .filter(hint -> !hint.isEmpty())
                        .isPresent()
                || query.backwards()
                || !query.metadata().isEmpty()
                || TextFilters.isIn(query.filter())
                || GeoTests.near(query.filter()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new ColumnPlanner(snapshot, collection, selection, rest));
    }

    private Stream<String> shardKeyFields() {
        return collection.ownership().stream()
                .flatMap(owned -> owned.key().fields().stream())
                .map(path -> FieldPath.of(path).first());
    }

    private boolean ownsWholeSeries() {
        return collection.ownership().orElseThrow().key().defaults().isEmpty()
                && shardKeyFields().allMatch(field -> layout.metaField().equals(Optional.of(field)));
    }

    private Optional<PipelinePlan> choose() {
        Optional<PlanNode.IndexScan> implicit = Optional.empty();
        boolean sorted = query.sort().isEmpty();
        for (PlanNode plan : selection.candidates(snapshot, collection)) {
            List<PlanNode> leaves = leaves(plan).toList();
            boolean providesOrder = !query.sort().isEmpty() && !PlanSummary.sorts(plan);
            if (leaves.stream().allMatch(this::isImplicit)) {
                if (leaves.size() == 1) {
                    implicit = Optional.of((PlanNode.IndexScan) leaves.getFirst());
                    sorted = query.sort().isEmpty() || providesOrder;
                } else if (providesOrder && perSeries.isEmpty()) {
                    return Optional.empty();
                }
            } else if ((providesOrder && beatsSorting(plan)) || leaves.stream().allMatch(this::isSelective)) {
                return Optional.empty();
            }
        }
        return Optional.of(build(implicit, sorted));
    }

    /** Whether to read in the order of a stored index, which may decode a block even for a measurement that the filter rejects. */
    private boolean beatsSorting(PlanNode plan) {
        if (perSeries.isPresent()) {
            return limit > 0 && needsNoFilter(plan);
        }
        return limit > 0 || needsNoFilter(plan) || !selection.context().spill().isThere();
    }

    private static Stream<PlanNode> leaves(PlanNode plan) {
        return plan.children().isEmpty()
                ? Stream.of(plan)
                : plan.children().stream().flatMap(ColumnPlanner::leaves);
    }

    private static boolean needsNoFilter(PlanNode plan) {
        return (!(plan instanceof PlanNode.Fetch fetch) || fetch.filter().isEverything())
                && plan.children().stream().allMatch(ColumnPlanner::needsNoFilter);
    }

    private boolean isImplicit(PlanNode leaf) {
        return leaf instanceof PlanNode.IndexScan scan
                && collection.index(scan.index().name()).orElseThrow().isImplicit();
    }

    private boolean isSelective(PlanNode leaf) {
        if (!(leaf instanceof PlanNode.IndexScan scan)) {
            return !(leaf instanceof PlanNode.CollectionScan);
        }
        long most = FEW_FETCHES + snapshot.totals(collection).documents() / ROWS_PER_FETCH;
        if (scan.index().fields().getFirst().path().text().equals(layout.timeField())) {
            most = Math.min(most, MAX_FETCHES_BY_TIME);
        }
        try (IndexRangeScan entries = new IndexRangeScan(
                snapshot,
                collection.index(scan.index().name()).orElseThrow(),
                scan.bounds().ranges(),
                false,
                false)) {
            return entries.skip(most) < most;
        }
    }

    private PipelinePlan build(Optional<PlanNode.IndexScan> implicit, boolean sortedByIndex) {
        boolean indexBackwards = implicit.map(PlanNode.IndexScan::backwards).orElse(false);
        boolean backwards = perSeries.map(SeriesLimit::latest).orElse(indexBackwards);
        boolean sorts = !query.sort().isEmpty() && !(sortedByIndex && backwards == indexBackwards);
        ColumnQuery scan = new ColumnQuery(
                layout,
                query.filter(),
                implicit.map(PlanNode.IndexScan::index),
                implicit.map(index -> index.bounds().ranges()).orElseGet(this::ranges),
                backwards,
                fields(),
                perSeries.map(SeriesLimit::count).orElse(Long.MAX_VALUE),
                sorts ? top() : Optional.empty());
        if (ownsAll
                && !sorts
                && limit == 0
                && group.isPresent()
                && new GroupFeeder(layout, group.get(), selection.context()).isSupported()) {
            return new PipelinePlan(
                    new PlanNode.ColumnScan(scan, group),
                    new Pipeline(rest.stages().subList(1, rest.stages().size())));
        }
        PlanNode plan = new PlanNode.ColumnScan(scan, Optional.empty());
        plan = ownsAll ? plan : new PlanNode.ShardingFilter(plan);
        plan = sorts ? new PlanNode.Sort(plan, query.sort(), limit) : plan;
        plan = query.skip() > 0 ? new PlanNode.Skip(plan, query.skip()) : plan;
        plan = query.limit() > 0 ? new PlanNode.Limit(plan, query.limit()) : plan;
        if (query.countOnly()) {
            plan = new PlanNode.Count(plan);
        } else if (query.projection().isPresent()) {
            plan = new PlanNode.Project(plan, query.projection().get(), false, query.filter(), Optional.empty());
        }
        return new PipelinePlan(plan, rest);
    }

    /** Returns the ranges of the series that the filter names, if the implicit index shows that no metadata is an array. */
    private List<IndexKeyRange> ranges() {
        return collection.indexes().stream()
                .filter(index -> index.isImplicit()
                        && index.isReady()
                        && !index.lacksArrayKeys()
                        && query.collation().isSimple())
                .findFirst()
                .map(index -> IndexBounds.of(index.definition(), ExpressionFilters.forPlanning(query.filter()), 0, 1)
                        .ranges())
                .orElse(ALL);
    }

    private Optional<ColumnQuery.Top> top() {
        SortPattern.Part first = query.sort().parts().getFirst();
        return ownsAll && limit > 0 && limit <= MAX_TOP_ROWS && first.path().length() == 1
                ? Optional.of(new ColumnQuery.Top(first.path().first(), first.descending(), (int) limit))
                : Optional.empty();
    }

    private Optional<Set<String>> fields() {
        Optional<Set<String>> later = query.countOnly() ? Optional.of(Set.of()) : Dependencies.of(rest.stages());
        return later.flatMap(names -> Dependencies.ofMatch(FilterPrinter.print(query.filter()))
                .map(filtered -> {
                    Set<String> all = new HashSet<>(names);
                    filtered.forEach(path -> all.add(path.first()));
                    query.sort().parts().forEach(part -> all.add(part.path().first()));
                    shardKeyFields().filter(_ -> !ownsAll).forEach(all::add);
                    return all;
                }));
    }
}
