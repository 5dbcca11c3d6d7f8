package io.ostraka.node.view;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.path.FieldPath;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.Row;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.IndexableQuery;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.plan.PlanSummary;
import io.ostraka.query.plan.PlannedIndex;
import io.ostraka.query.plan.Planner;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Estimates what a query would examine with an index that is not in use. It counts the documents within the bounds that the index
 * would scan. If it runs out of time, it extrapolates from those that it has seen. Single use.
 */
@NullMarked
public final class IndexTrial {
    private static final int ARRAY_SAMPLE = 100;

    private final Snapshot snapshot;
    private final ReadableCollection collection;
    private final IndexableQuery query;
    private final IndexDefinition index;
    private final RunContext context;
    private long scanned;
    private long fetched;
    private long matched;
    private long multikey;

    /** @param context its interruption ends the count with MaxTimeMSExpired */
    public IndexTrial(
            Snapshot snapshot,
            ReadableCollection collection,
            IndexableQuery query,
            IndexDefinition index,
            RunContext context) {
        this.snapshot = snapshot;
        this.collection = collection;
        this.query = query;
        this.index = index;
        this.context = context.with(query.collation());
    }

    /** Returns the keys and documents that the query would examine. It is empty if the planner would not use the index, or if they exceed a limit. */
    public OptionalLong examinedUpTo(long limit) {
        findArrays(ARRAY_SAMPLE);
        if (plan().isEmpty()) {
            return OptionalLong.empty();
        }
        double share = count(query.wanted() == 0 ? limit : Long.MAX_VALUE);
        if (index.fields().size() > 1 && estimate(share, limit).isPresent()) {
            findArrays(0);
        }
        return estimate(share, limit);
    }

    private OptionalLong estimate(double share, long limit) {
        Optional<PlanNode> plan = plan();
        if (plan.isEmpty()) {
            return OptionalLong.empty();
        }
        double work = (scanned + fetched) / share;
        if (query.wanted() > 0 && query.complete() && !PlanSummary.sorts(plan.get())) {
            work *= Math.min(1, query.wanted() * share / Math.max(1, matched));
        }
        return work <= limit ? OptionalLong.of(Math.round(work)) : OptionalLong.empty();
    }

    /** Returns the fields in which the count has found arrays. */
    public List<IndexField> arrayFields() {
        return IntStream.range(0, index.fields().size())
                .filter(i -> (multikey >> i & 1) != 0)
                .mapToObj(index.fields()::get)
                .toList();
    }

    private Optional<PlanNode> plan() {
        List<PlannedIndex> indexes = new ArrayList<>(CollectionSource.indexes(collection));
        indexes.add(new PlannedIndex(index.withHidden(false), multikey));
        return Planner.candidates(query.toQuery(), indexes, Optional.empty(), context.limits()).stream()
                .filter(this::usesIndex)
                .findFirst();
    }

    private boolean usesIndex(PlanNode node) {
        return (node instanceof PlanNode.IndexScan scan && scan.index().name().equals(index.name()))
                || node.children().stream().anyMatch(this::usesIndex);
    }

    /** Counts until more than {@code maxScanned} keys would be scanned. Returns the share of the documents that it had time for. */
    private double count(long maxScanned) {
        DocumentTest decided = FilterCompiler.compile(query.decidedBy(index.fields()), context);
        DocumentTest whole = FilterCompiler.compile(query.toQuery().filter(), context);
        FindQuery bounds = FindQuery.of(query.scannedBy(index.fields())).collated(query.collation());
        try (Execution execution = open(bounds)) {
            try {
                for (Row row = execution.next(); row != null && scanned <= maxScanned; row = execution.next()) {
                    add(row.document(), decided, whole);
                }
                return 1;
            } catch (CommandException error) {
                if (error.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                    throw error;
                }
                return Math.min(
                        1,
                        (execution.counters().docsExamined() + 1.0)
                                / (snapshot.totals(collection).documents() + 1));
            }
        }
    }

    private void add(RawDocument document, DocumentTest decided, DocumentTest whole) {
        scanned++;
        if (decided.test(document)) {
            fetched++;
            matched += whole.test(document) ? 1 : 0;
        }
        markArrays(document);
    }

    /** Examines documents outside the bounds too, because the index must hold all. With a limit of 0, it goes on while it has time. */
    private void findArrays(long limit) {
        try (Execution execution = open(FindQuery.of(Filter.And.EVERYTHING).limited(limit))) {
            for (Row row = execution.next(); row != null; row = execution.next()) {
                markArrays(row.document());
            }
        } catch (CommandException error) {
            if (error.code() != ErrorCode.MAX_TIME_MS_EXPIRED) {
                throw error;
            }
        }
    }

    private Execution open(FindQuery find) {
        PlanNode plan = Planner.plan(find, CollectionSource.indexes(collection), Optional.empty(), context.limits());
        return Execution.open(plan, new CollectionSource(snapshot, collection, false), context);
    }

    private void markArrays(RawDocument document) {
        for (int i = 0; i < index.fields().size(); i++) {
            multikey |= hasArray(document, index.fields().get(i).path(), 0) ? 1L << i : 0;
        }
    }

    private static boolean hasArray(RawDocument document, FieldPath path, int part) {
        RawCursor field = document.find(path.part(part));
        return field != null
                && (field.isArray()
                        || (field.isDocument()
                                && part + 1 < path.length()
                                && hasArray(field.document(), path, part + 1)));
    }
}
