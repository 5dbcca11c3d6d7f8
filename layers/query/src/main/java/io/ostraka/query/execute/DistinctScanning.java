package io.ostraka.query.execute;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.Values;
import java.util.Arrays;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Returns a row for each distinct key prefix that ends with the wanted field. */
@NullMarked
final class DistinctScanning extends Operator {
    private final PlanNode.DistinctScan scan;
    private final Source source;
    private final RunContext context;
    private final NodeCounters counters;
    private final boolean[] descending;
    private final SkippingScan entries;
    private final KeyFilter filter;

    /** Whether the filter gives one result for all keys with the same prefix. */
    private final boolean filtersPrefix;

    DistinctScanning(PlanNode.DistinctScan scan, Source source, RunContext context, NodeCounters counters) {
        super(List.of());
        this.scan = scan;
        this.source = source;
        this.context = context;
        this.counters = counters;
        PlanNode.IndexScan keys = scan.keys();
        List<FieldPath> paths =
                keys.bounds().over().stream().map(IndexField::path).toList();
        descending = Arrays.copyOf(keys.index().descending(), paths.indexOf(scan.path()) + 1);
        filter = new KeyFilter(keys, context);
        // Equal keys can differ in type, such as 1 and 1.0.
        filtersPrefix = Filters.fields(keys.filter()).stream()
                .allMatch(field ->
                        paths.indexOf(field.path()) < descending.length && field.test() instanceof ValueTest.Matches);
        entries = new SkippingScan(
                source.entries(keys.index(), keys.bounds().ranges(), false, true),
                keys.bounds(),
                false,
                context,
                counters);
    }

    @Override
    public @Nullable Row next() {
        for (Source.Entry entry = entries.next(); entry != null; entry = entries.next()) {
            context.interruption().check();
            counters.oneKey();
            boolean passes = filter.test(entry);
            RawDocument document = passes ? documentOf(entry) : null;
            if (document != null || (!passes && filtersPrefix)) {
                entries.skipPrefix(entry, descending.length);
            }
            if (document != null) {
                return new Row(entry.id(), document);
            }
        }
        return null;
    }

    /** Returns a document with the entry's value, or null if the entry does not prove that the value exists. */
    private @Nullable RawDocument documentOf(Source.Entry entry) {
        BsonValue value =
                new KeyString(entry.key(), entry.typeBits()).decode(descending).getLast();
        // Such a key holds collation keys in place of strings.
        boolean collated = !context.collation().isSimple()
                && Collation.concerns((byte) value.getBsonType().getValue());
        if (!collated && !scan.ownedOnly() && !Values.isNullish(value)) {
            return document(value);
        }
        counters.oneDocument();
        RawDocument stored = source.fetch(entry.id()).orElse(null);
        if (stored == null || (scan.ownedOnly() && !source.owns(stored))) {
            return null;
        }
        return collated ? stored : !Values.isNullish(value) || hasValue(stored, value) ? document(value) : null;
    }

    /** Missing fields and empty arrays have the keys of null and undefined, but no value. */
    private boolean hasValue(RawDocument document, BsonValue value) {
        try (DistinctValues values = new DistinctValues(scan.path(), context)) {
            values.add(document);
            return values.contains(value);
        }
    }

    /** Returns a document whose only value at the path is this one. An array is wrapped, or its elements would count. */
    private RawDocument document(BsonValue value) {
        BsonValue nested = value.isArray() ? new BsonArray(List.of(value)) : value;
        for (int part = scan.path().length() - 1; part > 0; part--) {
            nested = new BsonDocument(scan.path().part(part), nested);
        }
        return new RawBuilder().put(scan.path().first(), nested).build();
    }

    @Override
    public void close() {
        entries.close();
    }
}
