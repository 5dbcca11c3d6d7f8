package io.ostraka.query.execute;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.column.BlockSummary;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A collection scan that skips the blocks whose summaries exclude the filter. Below a sort with a limit, it reads the most
 * promising blocks first and stops when no other can enter the result.
 */
@NullMarked
final class SummarizedScan extends Operator {
    private static final int MAX_PATHS = 4;
    private static final int MAX_LIMIT = 10_000;
    private static final int MAX_SORT_KEY_BYTES = 64;

    /** The bounds of a path, for blocks without arrays on it and for those with. */
    private record Condition(FieldPath path, IndexBounds scalars, IndexBounds arrays) {
        static Condition of(Filter filter, FieldPath path) {
            List<IndexField> field = List.of(new IndexField(path, IndexField.Kind.ASCENDING));
            return new Condition(path, IndexBounds.of(field, filter, 0, 1), IndexBounds.of(field, filter, 1, 1));
        }
    }

    private final Source source;
    private final BlockSource blocks;
    private final DocumentTest filter;
    private final List<Condition> conditions;
    private final Optional<TopKeys> top;
    private final List<Long> numbers;
    private final RunContext context;
    private final NodeCounters counters;
    private @Nullable Iterator<Long> remaining;
    private Source.@Nullable Walk<Source.Stored> records;

    private SummarizedScan(
            PlanNode.CollectionScan scan,
            Optional<PlanNode.Sort> sort,
            Source source,
            RunContext context,
            NodeCounters counters) {
        super(List.of());
        this.source = source;
        this.context = context;
        this.counters = counters;
        blocks = source.blocks().orElseThrow();
        filter = FilterCompiler.compile(scan.filter(), context);
        conditions = Filters.fields(scan.filter()).stream()
                .map(Filter.Field::path)
                .filter(path -> !path.hasIndex())
                .distinct()
                .limit(4L * MAX_PATHS)
                .map(path -> Condition.of(scan.filter(), path))
                .filter(condition -> condition.scalars.constrained() > 0)
                .limit(MAX_PATHS)
                .toList();
        top = sort.filter(by -> by.limit() > 0
                        && by.limit() <= MAX_LIMIT
                        && !by.by().parts().getFirst().path().hasIndex())
                .map(TopKeys::new);
        int paths = conditions.size() + (top.isPresent() ? 1 : 0);
        numbers = paths == 0 ? List.of() : blocks.summarized(paths);
    }

    /** Returns empty if summaries cannot help. {@code sort} is the sort that consumes the scan. */
    static Optional<Operator> of(
            PlanNode.CollectionScan scan,
            Optional<PlanNode.Sort> sort,
            Source source,
            RunContext context,
            NodeCounters counters) {
        if (source.blocks().isEmpty()
                || scan.backwards()
                || !context.collation().isSimple()) {
            return Optional.empty();
        }
        SummarizedScan summarized = new SummarizedScan(scan, sort, source, context, counters);
        return summarized.numbers.isEmpty() ? Optional.empty() : Optional.of(summarized);
    }

    @Override
    public @Nullable Row next() {
        while (true) {
            Source.Stored record = records == null ? null : records.next();
            if (record == null) {
                if (!openNextBlock()) {
                    return null;
                }
                continue;
            }
            examined();
            if (filter.test(record.document())) {
                if (top.isPresent() && source.owns(record.document())) {
                    top.get().add(record.document());
                }
                return new Row(record.id(), record.document());
            }
        }
    }

    private void examined() {
        context.interruption().check();
        counters.oneDocument();
    }

    private boolean openNextBlock() {
        close();
        if (remaining == null) {
            remaining = top.map(this::bestFirst).orElse(numbers).iterator();
        }
        while (remaining.hasNext()) {
            long block = remaining.next();
            if (top.isPresent() && top.get().excludes(firstKey(block, top.get()))) {
                remaining = Collections.emptyIterator();
                return false;
            }
            if (conditions.stream().allMatch(condition -> mayMatch(block, condition))) {
                records = blocks.records(block);
                return true;
            }
        }
        return false;
    }

    private List<Long> bestFirst(TopKeys keys) {
        return numbers.stream()
                .map(block -> Map.entry(firstKey(block, keys), block))
                .sorted(Map.Entry.comparingByKey(keys.order))
                .map(Map.Entry::getValue)
                .toList();
    }

    private byte[] firstKey(long block, TopKeys keys) {
        return summary(block, keys.by.path()).first(keys.by.descending());
    }

    private boolean mayMatch(long block, Condition condition) {
        BlockSummary summary = summary(block, condition.path);
        return summary.overlaps((summary.hasArrays() ? condition.arrays : condition.scalars).ranges());
    }

    /** The last block has no summary, because every insert would invalidate it. */
    private BlockSummary summary(long block, FieldPath path) {
        return block == numbers.getLast() ? BlockSummary.UNKNOWN : blocks.summary(block, path, this::examined);
    }

    @Override
    public void close() {
        if (records != null) {
            records.close();
            records = null;
        }
    }

    /** The best values of a sort's first field among the rows so far. Ignoring a row only delays the end of the scan. */
    private static final class TopKeys {
        private final SortPattern.Part by;
        private final long limit;
        private final Comparator<byte[]> order;
        private final PriorityQueue<byte[]> worstFirst;

        TopKeys(PlanNode.Sort sort) {
            by = sort.by().parts().getFirst();
            limit = sort.limit();
            Comparator<byte[]> ascending = Arrays::compareUnsigned;
            order = by.descending() ? ascending.reversed() : ascending;
            worstFirst = new PriorityQueue<>(order.reversed());
        }

        void add(RawDocument document) {
            RawCursor value = by.path().find(document);
            if (value != null && !value.isArray() && value.valueSize() <= MAX_SORT_KEY_BYTES) {
                worstFirst.add(KeyString.builder().add(value, false).build().bytes());
                if (worstFirst.size() > limit) {
                    worstFirst.remove();
                }
            }
        }

        boolean excludes(byte[] key) {
            return worstFirst.size() == limit && order.compare(key, worstFirst.element()) > 0;
        }
    }
}
