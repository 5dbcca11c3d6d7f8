package io.ostraka.query.execute;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.bson.BsonValue;

/** The leaves of plans. */
final class Scans {
    private Scans() {}

    static final class OfRecords extends Operator {
        private final Source.Walk<Source.Stored> records;

        OfRecords(PlanNode.CollectionScan scan, Source source, RunContext context, NodeCounters counters) {
            super(List.of());
            DocumentTest filter = FilterCompiler.compile(scan.filter(), context);
            Predicate<RawDocument> examine = document -> {
                context.interruption().check();
                counters.oneDocument();
                return filter.test(document);
            };
            records = scan.anyOrder()
                    ? source.matching(examine)
                    : Source.matching(source.records(scan.backwards()), examine);
        }

        @Override
        public Row next() {
            Source.Stored record = records.next();
            return record == null ? null : new Row(record.lazyId(), record.document());
        }

        @Override
        public void close() {
            records.close();
        }
    }

    static final class OfEntries extends Operator {
        /** A guess at how much longer a field is in a document than in a key: its name, mostly. */
        private static final int FIELD_BYTES = 16;

        /** The entries skipped between checks for interruption. */
        private static final int SKIP_STEP = 256;

        private final PlanNode.IndexScan scan;
        private final boolean keys;
        private final Source source;
        private final RunContext context;
        private final NodeCounters counters;
        private List<IndexKeyRange> ranges;
        private final boolean[] descending;
        /** Whether one document may have several entries: for its arrays, or for each of its paths. */
        private final boolean repeats;
        /** Records met before, where they may be met again. */
        private final SeenRecords seen;

        private final boolean skipsKeys;
        private final KeyFilter keyFilter;
        private Source.Walk<Source.Entry> entries;
        private Source.Entry last;

        /**
         * Creates a scan, which opens at its first row.
         *
         * @param keys whether rows have documents made of the keys, as where the index covers the query
         * @param skipsKeys whether to honor {@link #skipEqualKeys}, which requires reading the keys
         */
        OfEntries(
                PlanNode.IndexScan scan,
                boolean keys,
                boolean skipsKeys,
                Source source,
                RunContext context,
                NodeCounters counters) {
            super(List.of());
            this.scan = scan;
            this.keys = keys || scan.covered();
            this.skipsKeys = skipsKeys || BoundsChecker.isNeeded(scan.bounds());
            this.keyFilter = scan.filter().isEverything() ? null : new KeyFilter(scan, context);
            this.source = source;
            this.context = context;
            this.counters = counters;
            this.seen = new SeenRecords(context);
            this.descending = scan.index().descending();
            this.repeats = scan.multikey() != 0 || scan.index().method() instanceof AccessMethod.Wildcard;
            this.ranges = scan.backwards()
                    ? scan.bounds().ranges().reversed()
                    : scan.bounds().ranges();
        }

        @Override
        public Row next() {
            while (true) {
                if (entries == null) {
                    if (ranges.isEmpty()) {
                        return null;
                    }
                    entries = source.entries(
                            scan.index(), ranges, scan.backwards(), keys || skipsKeys || keyFilter != null);
                    if (skipsKeys) {
                        entries = new SkippingScan(entries, scan.bounds(), scan.backwards(), context, counters);
                    }
                }
                Source.Entry entry = entries.next();
                if (entry == null) {
                    return null;
                }
                context.interruption().check();
                counters.oneKey();
                if ((keyFilter == null || keyFilter.test(entry)) && (!repeats || seen.add(entry.id()))) {
                    if (last == null) {
                        source.firstMatch(entry.id());
                    }
                    last = entry;
                    return new Row(entry.id(), keys ? document(scan.index(), entry) : RawDocument.EMPTY);
                }
            }
        }

        @Override
        public long skip(long count) {
            if (repeats || keyFilter != null) {
                return super.skip(count);
            }
            if (count == Long.MAX_VALUE && entries == null && !skipsKeys && ranges.size() == 1) {
                OptionalLong all = source.count(scan.index(), ranges.getFirst(), context.interruption()::check);
                if (all.isPresent()) {
                    ranges = List.of();
                    counters.addKeys(all.getAsLong());
                    return all.getAsLong();
                }
            }
            // The first entry opens the scan.
            long skipped = super.skip(Math.min(1, count));
            for (long step = skipped; step > 0 && skipped < count; skipped += step) {
                context.interruption().check();
                step = entries.skip(Math.min(SKIP_STEP, count - skipped));
                counters.addKeys(step);
            }
            return skipped;
        }

        @Override
        public void skipEqualKeys(int fields) {
            if (entries instanceof SkippingScan skipping) {
                skipping.skipPrefix(last, fields);
            }
        }

        private RawDocument document(IndexDefinition index, Source.Entry entry) {
            List<BsonValue> values = new KeyString(entry.key(), entry.typeBits()).decode(descending);
            RawBuilder builder = new RawBuilder(entry.key().length + FIELD_BYTES * values.size());
            for (int i = 0; i < values.size(); i++) {
                if (!index.fields().get(i).isHashed()) {
                    builder.put(index.fields().get(i).path().text(), values.get(i));
                }
            }
            return builder.build();
        }

        @Override
        public void close() {
            seen.close();

            if (entries != null) {
                entries.close();
            }
        }
    }

    private static RawDocument withId(RawDocument document) {
        return Metadata.INDEX_KEY.with(
                document, new RawBuilder().element(document.find("_id")).build());
    }

    /** One seek and one get. */
    static final class OfId extends Operator {
        private final PlanNode.IdLookup lookup;
        private final boolean keys;
        private final Source source;
        private final NodeCounters counters;
        private Source.Walk<Source.Entry> entries;

        /** @param keys whether documents tell their keys */
        OfId(PlanNode.IdLookup lookup, boolean keys, Source source, NodeCounters counters) {
            super(List.of());
            this.lookup = lookup;
            this.keys = keys;
            this.source = source;
            this.counters = counters;
        }

        @Override
        public Row next() {
            if (entries == null) {
                entries =
                        source.entries(lookup.index(), lookup.bounds().ranges().getFirst(), false);
            }
            // More than one: while a document moves in, another with its _id may be left behind or unowned.
            for (Source.Entry entry = entries.next(); entry != null; entry = entries.next()) {
                counters.oneKey();
                counters.oneDocument();
                RecordId id = entry.id();
                Row row = source.fetch(id)
                        .map(document -> new Row(id, keys ? withId(document) : document))
                        .orElse(null);
                if (row != null) {
                    return row;
                }
            }
            return null;
        }

        @Override
        public void close() {
            if (entries != null) {
                entries.close();
            }
        }
    }

    static final class OfList extends Operator {
        private final Iterator<RecordId> ids;

        OfList(List<RecordId> ids) {
            super(List.of());
            this.ids = ids.iterator();
        }

        @Override
        public Row next() {
            return ids.hasNext() ? new Row(ids.next(), RawDocument.EMPTY) : null;
        }
    }
}
