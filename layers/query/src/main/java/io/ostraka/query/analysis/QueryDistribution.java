package io.ostraka.query.analysis;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BSONException;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Classifies sampled queries as MongoDB does: by whether they fix the whole key, restrict it, or do neither. */
@NullMarked
final class QueryDistribution {
    private static final int MAX_KEY_RANGES = 4_000;

    private static final class Totals {
        private final Map<String, Long> commands = new LinkedHashMap<>();
        private final long[] byRange;
        private long total;
        private long single;
        private long scattered;

        Totals(int ranges, String... names) {
            byRange = new long[ranges];
            Stream.of(names).forEach(name -> commands.put(name, 0L));
        }

        BsonDouble percent(long count) {
            return new BsonDouble(100.0 * count / total);
        }

        BsonDocument toBson(String kind) {
            BsonDocument sizes = new BsonDocument("total", new BsonInt64(total));
            commands.forEach((name, count) -> sizes.put(name, new BsonInt64(count)));
            BsonDocument section = new BsonDocument("sampleSize", sizes);
            return total == 0
                    ? section
                    : section.append("percentageOfSingleShard" + kind, percent(single))
                            .append("percentageOfMultiShard" + kind, percent(total - single - scattered))
                            .append("percentageOfScatterGather" + kind, percent(scattered))
                            .append(
                                    "num" + kind + "ByRange",
                                    new BsonArray(Arrays.stream(byRange)
                                            .mapToObj(BsonInt64::new)
                                            .toList()));
        }
    }

    private final ShardKey key;
    private final List<IndexField> fields = new ArrayList<>();
    private final List<byte[]> splitPoints;
    private final BsonDocument defaultCollation;
    private final RunContext context;
    private final Totals reads;
    private final Totals writes;
    private long keyUpdates;
    private long singleWritesWithoutKey;
    private long multiWritesWithoutKey;

    QueryDistribution(ShardKey key, List<byte[]> splitPoints, BsonDocument defaultCollation, RunContext context) {
        this.key = key;
        this.splitPoints = splitPoints;
        this.defaultCollation = defaultCollation;
        this.context = context;
        reads = new Totals(splitPoints.size() + 1, "find", "aggregate", "count", "distinct");
        writes = new Totals(splitPoints.size() + 1, "update", "delete", "findAndModify");
        for (int i = 0; i < key.size(); i++) {
            fields.add(new IndexField(
                            FieldPath.of(key.fields().get(i)),
                            key.isHashed(i) ? IndexField.Kind.HASHED : IndexField.Kind.ASCENDING)
                    .assignHash(key.hashVersion()));
        }
    }

    void add(RawDocument sample) {
        context.interruption().check();
        BsonDocument decoded = sample.toBson();
        // A sampled join lacks the values that it looked up, so it cannot be routed.
        if (decoded.get("cmd") instanceof BsonDocument command && command.containsKey("join")) {
            return;
        }
        SampledStatement statement;
        Optional<byte[]> exact;
        try {
            statement = SampledStatement.parse(decoded, defaultCollation, context);
            exact = exactKey(statement);
        } catch (CommandException | BSONException e) {
            // A write command succeeds, and is sampled, even if one of its statements is invalid.
            return;
        }
        BitSet ranges = new BitSet();
        exact.ifPresentOrElse(value -> ranges.set(rangeOf(value, true)), () -> addRanges(statement, ranges));
        boolean write = writes.commands.containsKey(statement.command());
        Totals totals = write ? writes : reads;
        totals.total++;
        totals.commands.merge(statement.command(), 1L, Long::sum);
        if (ranges.isEmpty()) {
            totals.scattered++;
            ranges.set(0, totals.byRange.length);
        }
        ranges.stream().forEach(range -> totals.byRange[range]++);
        if (exact.isPresent()) {
            totals.single++;
        } else if (write && statement.multi()) {
            multiWritesWithoutKey++;
        } else if (write) {
            singleWritesWithoutKey++;
        }
        keyUpdates +=
                fields.stream().anyMatch(field -> AssignedPaths.includes(statement.assigned(), field.path())) ? 1 : 0;
    }

    private Optional<byte[]> exactKey(SampledStatement statement) {
        BsonDocument values = new BsonDocument();
        FilterBounds.equalities(statement.filter()).forEach((path, value) -> {
            if (key.fields().contains(path.text())
                    && !value.isArray()
                    && !value.isRegularExpression()
                    && !isCollated(value, statement)) {
                values.put(path.text(), value);
            }
        });
        return key.keyOfFind(RawDocument.of(values))
                .or(() -> statement.replacement().map(key::keyOf));
    }

    /** Adds the ranges that a query is restricted to, or none if it must be broadcast. */
    private void addRanges(SampledStatement statement, BitSet ranges) {
        int usable = (int) fields.stream()
                .takeWhile(field -> FilterBounds.of(statement.filter(), field.path(), true).intervals().list().stream()
                        .noneMatch(interval ->
                                isCollated(interval.low(), statement) || isCollated(interval.high(), statement)))
                .count();
        if (usable > 0) {
            IndexBounds bounds = IndexBounds.of(fields.subList(0, usable), statement.filter(), 0, MAX_KEY_RANGES);
            if (bounds.bounded() > 0) {
                bounds.ranges().forEach(range -> {
                    int first = rangeOf(range.low(), true);
                    ranges.set(first, Math.max(first, rangeOf(range.high(), false)) + 1);
                });
            }
        }
    }

    private static boolean isCollated(BsonValue value, SampledStatement statement) {
        return !statement.collation().isSimple()
                && Collation.concerns((byte) value.getBsonType().getValue());
    }

    private int rangeOf(byte[] value, boolean inclusive) {
        int found = Collections.binarySearch(splitPoints, value, Arrays::compareUnsigned);
        return found < 0 ? -found - 1 : found + (inclusive ? 1 : 0);
    }

    BsonDocument toBson() {
        BsonDocument writeSection = writes.toBson("Writes");
        if (writes.total > 0) {
            writeSection
                    .append("percentageOfShardKeyUpdates", writes.percent(keyUpdates))
                    .append("percentageOfSingleWritesWithoutShardKey", writes.percent(singleWritesWithoutKey))
                    .append("percentageOfMultiWritesWithoutShardKey", writes.percent(multiWritesWithoutKey));
        }
        return new BsonDocument("readDistribution", reads.toBson("Reads")).append("writeDistribution", writeSection);
    }
}
