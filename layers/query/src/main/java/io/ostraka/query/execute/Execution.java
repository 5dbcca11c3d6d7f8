package io.ostraka.query.execute;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.plan.PlanSummary;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Work;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** A plan being run. Pulled row by row by one thread at a time; must be closed. */
public final class Execution implements AutoCloseable {
    private final Source.Walk<Row> rows;
    private final Source source;
    private final Set<Metadata> told;
    private volatile PlanNode plan;
    private volatile NodeCounters counters;
    private volatile boolean closed;
    private Consumer<NodeCounters> whenClosed = _ -> {};

    private Execution(
            PlanNode first,
            Optional<AdaptivePlan.Alternatives> alternatives,
            Source source,
            RunContext context,
            Set<Metadata> told) {
        this.source = source;
        this.told = told;
        rows = alternatives.isPresent()
                ? new AdaptivePlan(first, alternatives.get(), context, this::start)
                : start(first, context);
        context.interruption().began(work());
    }

    /** Opens a plan. Its counters include what the plan that it replaces has examined. */
    private Source.Walk<Row> start(PlanNode next, RunContext context) {
        NodeCounters fresh = new NodeCounters(next);
        if (counters != null) {
            fresh.addKeys(counters.keysExamined());
            fresh.addDocuments(counters.docsExamined());
        }
        plan = next;
        counters = fresh;
        return new Opening(source, context, told, next instanceof PlanNode.FirstPerKey).open(next, fresh);
    }

    /** Opens a plan. The source stays its owner's. */
    public static Execution open(PlanNode plan, Source source, RunContext context) {
        return open(plan, source, context, Set.of());
    }

    /**
     * The same where more is asked of documents than what is in them.
     *
     * @param told what they tell beside scores and distances, which the plan knows of
     */
    public static Execution open(PlanNode plan, Source source, RunContext context, Set<Metadata> told) {
        return open(plan, Optional.empty(), source, context, told);
    }

    /** Opens a plan that an alternative replaces if it proves much cheaper. */
    public static Execution open(
            PlanNode plan,
            Optional<AdaptivePlan.Alternatives> alternatives,
            Source source,
            RunContext context,
            Set<Metadata> told) {
        return new Execution(plan, alternatives, source, context, told);
    }

    /** The next row, or null at the end. */
    public Row next() {
        return rows.next();
    }

    /** Runs to the end and tells how many rows there were. The way to run a {@link PlanNode.Count}. */
    public long count() {
        return rows.skip(Long.MAX_VALUE);
    }

    /** What has been done so far, by node. */
    public NodeCounters counters() {
        return counters;
    }

    /** The rows' documents, each with the number of its record. Closing the stream closes this. */
    public DocumentStream withRecordIds() {
        return stream(row -> new RawBuilder(row.document().size() + 32)
                .elements(row.document())
                .put("$recordId", row.id().number())
                .build());
    }

    /** The keys of the entries by which the rows were found, if they tell; of those found without an index empty documents. */
    public DocumentStream keys() {
        return stream(row -> {
            RawCursor key = row.document().metadata().find(Metadata.INDEX_KEY.field());
            return key == null ? RawDocument.EMPTY : key.document();
        });
    }

    /** The rows' documents. Closing the stream closes this. */
    public DocumentStream documents() {
        return stream(Row::document);
    }

    private DocumentStream stream(Function<Row, RawDocument> shown) {
        return new DocumentStream() {
            @Override
            public RawDocument next() {
                Row row = Execution.this.next();
                return row == null ? null : shown.apply(row);
            }

            @Override
            public long skip(long count) {
                return rows.skip(count);
            }

            @Override
            public long count(Runnable checkAlive) {
                return Execution.this.count();
            }

            @Override
            public void close() {
                Execution.this.close();
            }
        };
    }

    private Work work() {
        return new Work() {
            @Override
            public String plan() {
                return PlanSummary.of(plan);
            }

            @Override
            public boolean sorts() {
                return PlanSummary.sorts(plan);
            }

            @Override
            public long keysExamined() {
                return counters.keysExamined();
            }

            @Override
            public long docsExamined() {
                return counters.docsExamined();
            }

            @Override
            public boolean isOver() {
                return closed;
            }
        };
    }

    @Override
    public void close() {
        boolean first = !closed;
        closed = true;
        rows.close();
        if (first) {
            whenClosed.accept(counters);
        }
    }

    /** Sets a listener for the final counters. It must not throw. */
    public Execution whenClosed(Consumer<NodeCounters> listener) {
        whenClosed = listener;
        return this;
    }

    /** Opens operators, inputs first. */
    private record Opening(Source source, RunContext context, Set<Metadata> told, boolean skipsKeys) {
        private Source.Walk<Row> open(PlanNode node, NodeCounters counters) {
            List<Source.Walk<Row>> inputs = new ArrayList<>(1);
            for (PlanNode child : node.children()) {
                inputs.add(open(child, counters.child(child)));
            }
            boolean keys = told.contains(Metadata.INDEX_KEY);
            Operator operator = switch (node) {
                case PlanNode.RandomRecords(var ids) -> new Scans.OfList(ids);
                case PlanNode.ColumnScan scan -> new ColumnScanning(scan, source, context, counters);
                case PlanNode.Eof _ -> new Operator.Nothing();
                case PlanNode.CollectionScan scan -> new Scans.OfRecords(scan, source, context, counters);
                case PlanNode.IndexScan scan -> new Scans.OfEntries(scan, keys, skipsKeys, source, context, counters);
                case PlanNode.FirstPerKey first -> new Operator.FirstPerKey(inputs.getFirst(), first.fields());
                case PlanNode.DistinctScan scan -> new DistinctScanning(scan, source, context, counters);
                case PlanNode.IdLookup lookup -> new Scans.OfId(lookup, keys, source, counters);
                case PlanNode.TextMatch match -> new TextMatching(match, inputs.getFirst(), source, context, counters);
                case PlanNode.GeoNear near -> new Nearing(near, source, context, counters);
                case PlanNode.Fetch fetch ->
                    new Operator.Fetching(fetch, keys, inputs.getFirst(), source, context, counters);
                case PlanNode.ShardingFilter _ -> new Operator.Owned(inputs.getFirst(), source);
                case PlanNode.SortMerge merge -> new SortMerging(merge, inputs, context);
                case PlanNode.Or _ -> new Operator.Union(inputs, context);
                case PlanNode.Sort sort -> new Sorting(sort, inputs.getFirst(), context);
                case PlanNode.Skip(var unused, var count) -> new Operator.Skipping(inputs.getFirst(), count);
                case PlanNode.Limit(var unused, var count) -> new Operator.Limiting(inputs.getFirst(), count);
                case PlanNode.Project project -> new Operator.Projecting(project, inputs.getFirst(), context);
                case PlanNode.Count _ -> new Operator.Through(inputs.getFirst());
            };
            return new Counted(tellsNumbers(node) ? new Operator.Numbered(operator) : operator, counters);
        }

        /** Whether whole documents come from this node, and are to tell the numbers of their records. */
        private boolean tellsNumbers(PlanNode node) {
            return told.contains(Metadata.RECORD_ID)
                    && (node instanceof PlanNode.CollectionScan
                            || node instanceof PlanNode.Fetch
                            || node instanceof PlanNode.IdLookup
                            || node instanceof PlanNode.TextMatch
                            || node instanceof PlanNode.GeoNear);
        }
    }

    /** Counts what an operator gives. */
    private record Counted(Operator operator, NodeCounters counters) implements Source.Walk<Row> {
        @Override
        public Row next() {
            Row row = counters.pull(operator);
            if (row == null) {
                counters.end();
            } else {
                counters.oneReturned();
            }
            return row;
        }

        @Override
        public long skip(long count) {
            return counters.skip(operator, count);
        }

        @Override
        public void skipEqualKeys(int fields) {
            operator.skipEqualKeys(fields);
        }

        @Override
        public void close() {
            operator.close();
        }
    }
}
