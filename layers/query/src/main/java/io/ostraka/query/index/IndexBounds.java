package io.ostraka.query.index;

import io.ostraka.core.key.HashVersion;
import io.ostraka.core.key.HashedValue;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.text.TextStems;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Where in an index, or among the chunks of a shard key, documents that match a filter can be.
 *
 * @param over what the parts of the keys are: the index's fields, of a wildcard the path and the field that is meant
 * @param fields bounds of each part, as explain shows them; those of a hashed field are hashes
 * @param bounded how many leading fields the ranges make use of
 * @param ranges sorted, apart from each other
 */
public record IndexBounds(List<IndexField> over, List<Intervals> fields, int bounded, List<IndexKeyRange> ranges) {
    /** A combination of points repeats each value, so further fields are not combined past this many bytes of keys. */
    private static final long COMBINED_BYTES_MAX = 4 << 20;

    public IndexBounds {
        over = List.copyOf(over);
        fields = List.copyOf(fields);
        ranges = List.copyOf(ranges);
    }

    /**
     * Asks a filter.
     *
     * @param multikey bit i is set where an array may lie on field i's path
     * @param rangesMax points of further fields are no longer told apart past this many ranges
     */
    public static IndexBounds of(List<IndexField> fields, Filter filter, long multikey, int rangesMax) {
        return alternatives(fields, filter, multikey, rangesMax).getFirst();
    }

    /** Returns the bounds from each of a few conditions on an array, the narrowest first. Any one finds all matches. */
    public static List<IndexBounds> alternatives(List<IndexField> fields, Filter filter, long multikey, int rangesMax) {
        List<IndexBounds> all = new ArrayList<>(1);
        for (List<Intervals> intervals : FieldBounds.of(fields, filter, multikey)) {
            for (int i = 0; i < fields.size(); i++) {
                if (fields.get(i).isHashed()) {
                    intervals.set(i, hashed(intervals.get(i), fields.get(i).hashVersion()));
                }
            }
            all.add(of(fields, intervals, rangesMax));
        }
        return all;
    }

    /** Returns the number of fields up to the last one that has bounds. A scan enforces those beyond {@link #bounded} by seeking. */
    public int constrained() {
        int count = fields.size();
        while (count > 0 && fields.get(count - 1).isAll()) {
            count--;
        }
        return count;
    }

    /** Whether only later fields have bounds, so that a scan visits every value of the first. */
    public boolean isSkipScan() {
        return bounded == 0 && !ranges.isEmpty() && constrained() > 0;
    }

    /** Returns the ranges of one field as if it were the first. */
    public List<IndexKeyRange> rangesOf(int field) {
        return of(List.of(over.get(field)), List.of(fields.get(field)), 1).ranges;
    }

    /** Asks a filter for the bounds of an index, which is no wildcard. */
    public static IndexBounds of(IndexDefinition index, Filter filter, long multikey, int rangesMax) {
        if (index.isOrdered()) {
            return of(index.fields(), filter, multikey, rangesMax);
        }
        List<Intervals> intervals = new ArrayList<>();
        List<Intervals> values = FieldBounds.of(index.fields(), filter, Multikey.ofFields(multikey))
                .getFirst();
        for (int i = 0; i < index.fields().size(); i++) {
            IndexField field = index.fields().get(i);
            intervals.add(
                    switch (field.kind()) {
                        case SPHERE, PLANAR -> GeoBounds.of(filter, field.path(), index.method());
                        case TEXT -> words(filter, index.method(), index.unique());
                        case ASCENDING, DESCENDING, HASHED -> values.get(i);
                    });
        }
        return of(index.fields(), intervals, rangesMax);
    }

    private static Intervals words(Filter filter, AccessMethod method, boolean scored) {
        Optional<Filter.Text> text = TextFilters.required(filter);
        if (text.isEmpty() || !(method instanceof AccessMethod.Text(var rules))) {
            return Intervals.ALL;
        }
        return Intervals.union(text.get().query().stems(rules).stream()
                .map(TextStems::key)
                .map(stem -> scored
                        ? Interval.upTo(
                                new BsonString(stem + TextStems.SCORE_SEPARATOR),
                                new BsonString(stem + (char) (TextStems.SCORE_SEPARATOR + 1)))
                        : Interval.point(new BsonString(stem)))
                .toList());
    }

    /** The same, where one part of the keys is bounded otherwise. */
    public IndexBounds with(int part, Intervals intervals, int rangesMax) {
        List<Intervals> changed = new ArrayList<>(fields);
        changed.set(part, intervals);
        return of(over, changed, rangesMax);
    }

    /** Of intervals that are known. */
    static IndexBounds of(List<IndexField> fields, List<Intervals> intervals, int rangesMax) {
        for (Intervals each : intervals) {
            if (each.isNone()) {
                return new IndexBounds(fields, intervals, 0, List.of());
            }
        }
        int bounded = 0;
        long points = 1;
        while (bounded < intervals.size() && !intervals.get(bounded).isAll()) {
            points *= intervals.get(bounded).list().size();
            if (bounded > 0
                    && (points > rangesMax
                            || points > 2
                                    && points * keyBytes(intervals.subList(0, bounded + 1)) > COMBINED_BYTES_MAX)) {
                break;
            }
            bounded++;
            if (!intervals.get(bounded - 1).isPoints()) {
                break;
            }
        }
        List<IndexKeyRange> ranges = new ArrayList<>();
        collect(fields, intervals, bounded, 0, KeyString.builder(), ranges);
        return new IndexBounds(fields, intervals, bounded, ranges);
    }

    /** Returns the average size of a range's two keys. */
    private static long keyBytes(List<Intervals> fields) {
        long bytes = 0;
        for (Intervals field : fields) {
            ValueSize size = new ValueSize("An index scan");
            field.list().forEach(interval -> size.add(interval.low()).add(interval.high()));
            bytes += size.bytes() / field.list().size();
        }
        return bytes;
    }

    /** Whether the first fields, this many of them, each have one value only. */
    public int leadingPoints() {
        int count = 0;
        while (count < bounded && fields.get(count).isPoint()) {
            count++;
        }
        return count;
    }

    private static Intervals hashed(Intervals intervals, HashVersion version) {
        if (!intervals.isPoints()) {
            return intervals.isNone() ? intervals : Intervals.ALL;
        }
        return Intervals.union(intervals.list().stream()
                .mapToLong(point -> HashedValue.of(point.low(), version))
                .sorted()
                .mapToObj(hash -> Interval.point(new BsonInt64(hash)))
                .toList());
    }

    private static void collect(
            List<IndexField> fields,
            List<Intervals> intervals,
            int bounded,
            int at,
            KeyStringBuilder prefix,
            List<IndexKeyRange> ranges) {
        if (at == bounded) {
            ranges.add(new IndexKeyRange(prefix.before(), prefix.after()));
            return;
        }
        boolean down = fields.get(at).isDescending();
        List<Interval> inOrder =
                down ? intervals.get(at).list().reversed() : intervals.get(at).list();
        for (Interval interval : inOrder) {
            if (interval.isPoint()) {
                collect(fields, intervals, bounded, at + 1, prefix.copy().add(interval.low(), down), ranges);
                continue;
            }
            KeyStringBuilder low = prefix.copy().add(interval.low(), down);
            KeyStringBuilder high = prefix.copy().add(interval.high(), down);
            byte[] fromLow = interval.lowInclusive() == !down ? low.before() : low.after();
            byte[] fromHigh = interval.highInclusive() == !down ? high.after() : high.before();
            ranges.add(down ? new IndexKeyRange(fromHigh, fromLow) : new IndexKeyRange(fromLow, fromHigh));
        }
    }
}
