package io.ostraka.query.execute;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.value.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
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

    DistinctScanning(PlanNode.DistinctScan scan, Source source, RunContext context, NodeCounters counters) {
        super(List.of());
        this.scan = scan;
        this.source = source;
        this.context = context;
        this.counters = counters;
        descending = Arrays.copyOf(
                scan.index().descending(),
                scan.bounds().over().stream().map(IndexField::path).toList().indexOf(scan.path()) + 1);
        entries = new SkippingScan(
                source.entries(scan.index(), scan.bounds().ranges(), false, true),
                scan.bounds(),
                false,
                context,
                counters);
    }

    @Override
    public @Nullable Row next() {
        for (Source.Entry entry = entries.next(); entry != null; entry = entries.next()) {
            context.interruption().check();
            counters.oneKey();
            BsonValue value = new KeyString(entry.key(), entry.typeBits())
                    .decode(descending)
                    .getLast();
            if (!Values.isNullish(value) || isInDocument(value, entry)) {
                entries.skipPrefix(entry, descending.length);
                return new Row(entry.id(), document(value));
            }
        }
        return null;
    }

    /** Missing fields and empty arrays have the keys of null and undefined, but no value. */
    private boolean isInDocument(BsonValue value, Source.Entry entry) {
        counters.oneDocument();
        Optional<RawDocument> document = source.fetch(entry.id());
        try (DistinctValues values = new DistinctValues(scan.path(), context)) {
            document.ifPresent(values::add);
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
