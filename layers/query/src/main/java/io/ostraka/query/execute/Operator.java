package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.SortPattern;
import java.util.List;
import java.util.Optional;

/** What one node of a plan becomes when it runs. */
abstract class Operator implements Source.Walk<Row> {
    private final List<Source.Walk<Row>> inputs;

    Operator(List<Source.Walk<Row>> inputs) {
        this.inputs = inputs;
    }

    final Source.Walk<Row> input() {
        return inputs.getFirst();
    }

    @Override
    public void close() {
        inputs.forEach(Source.Walk::close);
    }

    static final class Nothing extends Operator {
        Nothing() {
            super(List.of());
        }

        @Override
        public Row next() {
            return null;
        }
    }

    /** Documents that tell the numbers of their records. */
    static final class Numbered extends Operator {
        Numbered(Source.Walk<Row> input) {
            super(List.of(input));
        }

        @Override
        public Row next() {
            Row row = input().next();
            return row == null
                    ? null
                    : new Row(
                            row.id(),
                            Metadata.RECORD_ID.with(row.document(), row.id().number()));
        }
    }

    /** Gives what it is given. */
    static final class Through extends Operator {
        Through(Source.Walk<Row> input) {
            super(List.of(input));
        }

        @Override
        public Row next() {
            return input().next();
        }

        @Override
        public long skip(long count) {
            return input().skip(count);
        }
    }

    static final class Fetching extends Operator {
        private final DocumentTest filter;
        private final boolean keys;
        private final Source source;
        private final NodeCounters counters;

        /** @param keys whether documents tell the keys by which they were found */
        Fetching(
                PlanNode.Fetch fetch,
                boolean keys,
                Source.Walk<Row> input,
                Source source,
                RunContext context,
                NodeCounters counters) {
            super(List.of(input));
            this.filter = FilterCompiler.compile(fetch.filter(), context);
            this.keys = keys;
            this.source = source;
            this.counters = counters;
        }

        @Override
        public void skipEqualKeys(int fields) {
            input().skipEqualKeys(fields);
        }

        @Override
        public Row next() {
            for (Row row = input().next(); row != null; row = input().next()) {
                Optional<RawDocument> document = source.fetch(row.id());
                counters.oneDocument();
                if (document.isPresent() && filter.test(document.get())) {
                    return new Row(
                            row.id(), keys ? Metadata.INDEX_KEY.with(document.get(), row.document()) : document.get());
                }
            }
            return null;
        }
    }

    static final class Owned extends Operator {
        private final Source source;

        Owned(Source.Walk<Row> input, Source source) {
            super(List.of(input));
            this.source = source;
        }

        @Override
        public void skipEqualKeys(int fields) {
            input().skipEqualKeys(fields);
        }

        @Override
        public Row next() {
            Row row = input().next();
            while (row != null && !source.owns(row.document())) {
                row = input().next();
            }
            return row;
        }
    }

    /** One input after the other, each record once. */
    static final class Union extends Operator {
        private final List<Source.Walk<Row>> all;
        private final SeenRecords seen;
        private int at;

        Union(List<Source.Walk<Row>> inputs, RunContext context) {
            super(inputs);
            this.all = inputs;
            this.seen = new SeenRecords(context);
        }

        @Override
        public void close() {
            seen.close();
            super.close();
        }

        @Override
        public Row next() {
            while (at < all.size()) {
                Row row = all.get(at).next();
                if (row == null) {
                    at++;
                } else if (seen.add(row.id())) {
                    return row;
                }
            }
            return null;
        }
    }

    static final class FirstPerKey extends Operator {
        private final int fields;

        FirstPerKey(Source.Walk<Row> input, int fields) {
            super(List.of(input));
            this.fields = fields;
        }

        @Override
        public Row next() {
            Row row = input().next();
            if (row != null) {
                input().skipEqualKeys(fields);
            }
            return row;
        }
    }

    static final class Skipping extends Operator {
        private long left;

        Skipping(Source.Walk<Row> input, long count) {
            super(List.of(input));
            this.left = count;
        }

        @Override
        public Row next() {
            long wanted = left;
            left = 0;
            return wanted > 0 && input().skip(wanted) < wanted ? null : input().next();
        }
    }

    static final class Limiting extends Operator {
        private long left;

        Limiting(Source.Walk<Row> input, long count) {
            super(List.of(input));
            this.left = count;
        }

        @Override
        public Row next() {
            if (left == 0) {
                return null;
            }
            left--;
            return input().next();
        }
    }

    static final class Projecting extends Operator {
        private final Projector projector;
        private final boolean forRouter;
        private final Optional<SortPattern> sortKeys;
        private final Collation collation;

        Projecting(PlanNode.Project project, Source.Walk<Row> input, RunContext context) {
            super(List.of(input));
            this.projector = Projector.of(project.projection(), project.filter(), context);
            this.forRouter = project.projection().onlyRequestsMetadata();
            this.sortKeys = project.sortKeys();
            this.collation = context.collation();
        }

        @Override
        public Row next() {
            Row row = input().next();
            if (row == null) {
                return null;
            }
            RawDocument found = sortKeys.map(
                            by -> Metadata.SORT_KEY.withArray(row.document(), by.valuesOf(row.document(), collation)))
                    .orElse(row.document());
            return new Row(row.lazyId(), forRouter ? Metadata.encode(found) : projector.apply(found));
        }
    }
}
