package io.ostraka.router.target;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.RawValues;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.HashedValue;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.ExpressionFilters;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterBounds;
import io.ostraka.query.filter.FilterFolding;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.Interval;
import io.ostraka.query.filter.Intervals;
import io.ostraka.query.filter.ValueTest;
import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.IndexKeyRange;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Finds the shards whose chunks can hold documents a filter matches. */
public final class Targeter {
    /** Points of several fields are told apart up to this many ranges. */
    private static final int RANGES_MAX = 4_000;

    /** Strings, documents and arrays: the values whose order depends on the collation. */
    private static final Intervals COLLATABLE =
            Intervals.of(Interval.upTo(new BsonString(""), new BsonBinary(new byte[0])));

    private static final String NOT_SIMPLE =
            "the query has a non-simple collation, but chunk ranges use the simple collation";

    /** Each unrestricted field with explicit bounds doubles the number of key ranges. */
    private static final int MAX_EXPLICIT_FIELDS = 4;

    private Targeter() {}

    /** @param collation the request's; another than the simple one makes strings equal that lie in different chunks */
    public static Target of(Routing routing, Filter filter, Optional<RawDocument> collation) {
        return target(routing, filter, collation, /* validTextOnly= */ false);
    }

    /** Omits the shards that a range reaches only through {@link InvalidTextBounds}. */
    public static Target ofValidText(Routing routing, Filter filter, Optional<RawDocument> collation) {
        return target(routing, filter, collation, /* validTextOnly= */ true);
    }

    private static Target target(
            Routing routing, Filter original, Optional<RawDocument> collation, boolean validTextOnly) {
        if (routing.table().isEmpty()) {
            return new Target(routing.shards(), Optional.empty());
        }
        RoutingTable table = routing.table().get();
        Collation rules = routing.collation(collation);
        Optional<ShardId> owner = rules.isSimple() ? ownerOfPlainKey(table, original) : Optional.empty();
        if (owner.isPresent()) {
            return new Target(Set.of(owner.get()), Optional.empty());
        }
        Filter filter = ExpressionFilters.forPlanning(ExpressionFilters.foldConstants(original, rules));
        IndexBounds bounds = bounds(table.key(), filter, rules, validTextOnly);
        if (bounds.ranges().isEmpty()) {
            // Nothing can match; one shard is asked so that its answer has the right shape. It is chosen by a
            // fixed key, because the stored result of a retryable upsert migrates with that key's chunk.
            return new Target(Set.of(table.ownerOf(table.key().lowest())), Optional.empty());
        }
        if (bounds.bounded() == 0) {
            boolean dueToCollation =
                    !rules.isSimple() && bounds(table.key(), filter).bounded() > 0;
            return everywhere(table, dueToCollation ? NOT_SIMPLE : lack(table.key(), filter));
        }
        Set<ShardId> owners = new TreeSet<>();
        addOwners(table, bounds, owners);
        if (owners.size() > 1 && table.key().size() > 1) {
            Set<ShardId> exact = new TreeSet<>();
            // Combined bounds would pair one branch's first field with another's second.
            for (Filter branch : filter instanceof Filter.Or(var branches) ? branches : List.of(filter)) {
                addOwners(table, fromMinKey(bounds(table.key(), branch, rules, validTextOnly)), exact);
            }
            owners = exact.isEmpty() ? owners : exact;
        }
        boolean widened = !rules.isSimple()
                && owners.size() == table.shards().size()
                && !bounds.fields().getFirst().intersect(COLLATABLE).isNone();
        return widened ? everywhere(table, NOT_SIMPLE) : new Target(owners, Optional.empty());
    }

    /** Spares the commonest filters the index bounds. It takes only values that all layouts and hash versions place in one chunk. */
    private static Optional<ShardId> ownerOfPlainKey(RoutingTable table, Filter filter) {
        List<Filter> conditions = filter instanceof Filter.And(var all) ? all : List.of(filter);
        RawBuilder key = new RawBuilder(64);
        for (String field : table.key().fields()) {
            BsonValue value = requiredValue(conditions, field);
            boolean plain = switch (value.getBsonType()) {
                case INT32, INT64, OBJECT_ID, DATE_TIME -> true;
                case STRING, BINARY -> table.key().placesByBytes();
                default -> false;
            };
            if (!plain) {
                return Optional.empty();
            }
            key.put(field, value);
        }
        return Optional.of(
                table.ownerOf(table.key().keyOfFind(key.buildShortLived()).orElseThrow()));
    }

    /** Returns BSON's null unless one of the conditions is an equality on the field. */
    private static BsonValue requiredValue(List<Filter> conditions, String field) {
        for (Filter condition : conditions) {
            if (condition instanceof Filter.Field(var path, ValueTest.Compare(var comparison, var value))
                    && comparison == ValueTest.Comparison.EQUAL
                    && path.text().equals(field)) {
                return value;
            }
        }
        return BsonNull.VALUE;
    }

    private static void addOwners(RoutingTable table, IndexBounds bounds, Set<ShardId> owners) {
        int last = bounds.bounded() - 1;
        List<IndexKeyRange> ranges = bounds.ranges();
        if (last >= 0
                && last + 1 < bounds.fields().size()
                && !bounds.fields().get(last).isPoints()
                && !bounds.fields().get(last + 1).isAll()) {
            // At the inclusive end of a range, the next field narrows the keys as it does after an equality.
            Intervals values = bounds.fields().get(last);
            Intervals ends = Intervals.union(values.list().stream()
                            .flatMap(range -> Stream.of(range.low(), range.high()))
                            .map(Interval::point)
                            .toList())
                    .intersect(values);
            addOwners(table, bounds.with(last, ends, RANGES_MAX), owners);
            ranges = bounds.with(last, values.intersect(ends.complement()), RANGES_MAX)
                    .ranges();
        }
        for (IndexKeyRange range : ranges) {
            owners.addAll(table.ownersIn(range.low(), range.high(), false));
        }
    }

    private static IndexBounds bounds(ShardKey key, Filter filter, Collation collation, boolean validTextOnly) {
        return collation.isSimple()
                ? bounds(key, filter, validTextOnly)
                : collatedBounds(key, FilterFolding.fold(filter, collation));
    }

    private static IndexBounds bounds(ShardKey key, Filter filter) {
        return bounds(key, filter, /* validTextOnly= */ false);
    }

    /** Where matching documents are placed: what matches null may match a missing field, which is placed by its default. */
    private static IndexBounds bounds(ShardKey key, Filter filter, boolean validTextOnly) {
        List<IndexField> fields = fields(key);
        IndexBounds bounds = IndexBounds.of(fields, filter, 0, RANGES_MAX);
        for (int i = 0; i < fields.size(); i++) {
            if (!key.placesByBytes()) {
                Intervals matched = bounds.fields().get(i);
                Intervals placed =
                        hasInvalidText(FilterBounds.of(filter, fields.get(i).path(), true)
                                        .intervals())
                                ? Intervals.ALL
                                : validTextOnly ? matched : InvalidTextBounds.widen(matched);
                bounds = placed.equals(matched) ? bounds : bounds.with(i, placed, RANGES_MAX);
            }
            BsonValue missing = key.defaults().get(key.fields().get(i));
            if (missing != null) {
                Intervals asked =
                        FilterBounds.of(filter, fields.get(i).path(), true).intervals();
                if (asked.contains(BsonNull.VALUE)) {
                    BsonValue place =
                            key.isHashed(i) ? new BsonInt64(HashedValue.of(missing, key.hashVersion())) : missing;
                    Intervals placed = bounds.fields().get(i).union(Intervals.of(Interval.point(place)));
                    bounds = bounds.with(i, placed, RANGES_MAX);
                }
            }
        }
        return bounds;
    }

    /** A key that does not place by bytes stores such a value where its bounds do not lead. */
    private static boolean hasInvalidText(Intervals values) {
        return values.list().stream()
                .anyMatch(interval ->
                        RawValues.hasInvalidText(interval.low()) || RawValues.hasInvalidText(interval.high()));
    }

    private static Target everywhere(RoutingTable table, String why) {
        return new Target(table.shards(), Optional.of(why));
    }

    private static String lack(ShardKey key, Filter filter) {
        String first = key.fields().getFirst();
        Optional<Filter> branch = unboundedBranch(key, filter);
        if (branch.isPresent()) {
            return "the $or branch " + MessageJson.of(FilterPrinter.print(branch.get())) + " does not restrict '"
                    + first + "', the first field of shard key " + key + "; every branch must restrict it";
        }
        boolean ranged = key.isHashed(0)
                && !FilterBounds.of(filter, FieldPath.of(first), true)
                        .intervals()
                        .isAll();
        if (ranged) {
            return "'" + first + "' is hashed in shard key " + key
                    + ": only equality and $in can target shards; range conditions cannot";
        }
        return "the filter has no condition on '" + first + "', the first field of shard key " + key
                + (key.isHashed(0) ? "; add an equality or $in on it" : "; add an equality, $in or range on it");
    }

    static List<IndexField> fields(ShardKey key) {
        List<IndexField> fields = new ArrayList<>();
        for (int i = 0; i < key.size(); i++) {
            fields.add(new IndexField(
                            FieldPath.of(key.fields().get(i)),
                            key.isHashed(i) ? IndexField.Kind.HASHED : IndexField.Kind.ASCENDING)
                    .assignHash(key.hashVersion()));
        }
        return fields;
    }

    /** The one owner of the key whose every field the filter demands to equal something, if it does. */
    public static Optional<ShardId> ownerByEquality(RoutingTable table, Filter filter) {
        Optional<ShardId> plain = ownerOfPlainKey(table, filter);
        if (plain.isPresent()) {
            return plain;
        }
        Map<FieldPath, BsonValue> equal = FilterBounds.equalities(filter);
        BsonDocument key = new BsonDocument();
        for (String field : table.key().fields()) {
            BsonValue value = equal.get(FieldPath.of(field));
            boolean either =
                    value != null && value.isNull() && table.key().defaults().containsKey(field);
            if (value == null || either) {
                return Optional.empty(); // by null a missing field may be meant, which is placed by its default
            }
            key.put(field, value);
        }
        return table.key().keyOfFind(RawDocument.of(key)).map(table::ownerOf);
    }

    /** Finds a branch that forces a broadcast in an {@code $or} whose other branches could be targeted. */
    private static Optional<Filter> unboundedBranch(ShardKey key, Filter filter) {
        if (filter instanceof Filter.And(var all)) {
            return all.stream()
                    .flatMap(each -> unboundedBranch(key, each).stream())
                    .findFirst();
        }
        if (filter instanceof Filter.Or(var branches)
                && branches.stream().anyMatch(each -> bounds(key, each).bounded() > 0)) {
            return branches.stream()
                    .filter(each -> bounds(key, each).bounded() == 0)
                    .findFirst();
        }
        return Optional.empty();
    }

    /** Widens the bounds of each field that the filter compares with a value on which the collation has an effect. */
    private static IndexBounds collatedBounds(ShardKey key, Filter folded) {
        IndexBounds bounds = bounds(key, folded);
        for (int i = 0; i < key.size(); i++) {
            Intervals values = FilterBounds.of(folded, FieldPath.of(key.fields().get(i)), true)
                    .intervals();
            if (values.isNone() || !values.intersect(COLLATABLE).isNone()) {
                bounds = bounds.with(
                        i,
                        key.isHashed(i) || values.isNone()
                                ? Intervals.ALL
                                : bounds.fields().get(i).union(COLLATABLE),
                        RANGES_MAX);
            }
        }
        return bounds;
    }

    /**
     * Gives unrestricted fields an explicit start. The bare prefix {@code {a: 1}} sorts before the chunk bound
     * {@code {a: 1, b: MinKey}} and would select the preceding chunk too.
     */
    private static IndexBounds fromMinKey(IndexBounds bounds) {
        Intervals min = Intervals.of(Interval.point(Interval.ALL.low()));
        Intervals everything = new Intervals(
                List.of(min.list().getFirst(), min.complement().list().getFirst()));
        IndexBounds explicit = bounds;
        for (int i = 1; i < Math.min(bounds.fields().size(), MAX_EXPLICIT_FIELDS); i++) {
            if (bounds.fields().get(i).isAll()) {
                explicit = explicit.with(i, everything, RANGES_MAX);
            }
        }
        return explicit;
    }

    /** Returns the entries of a global index that lead to all matches, if there is such an index. */
    public static Optional<GlobalIndexBounds> globalIndex(
            Routing routing, Filter filter, Optional<RawDocument> collation) {
        if (routing.globalIndexes().isEmpty()) {
            return Optional.empty();
        }
        Collation rules = routing.collation(collation);
        return GlobalIndexBounds.choose(routing.globalIndexes(), ExpressionFilters.foldConstants(filter, rules), rules);
    }

    /** Returns the key of a global index that would target a broadcast. Booleans and nulls are too common to help. */
    public static Optional<BsonDocument> suggestGlobalIndex(Routing routing, Filter filter) {
        BsonDocument key = new BsonDocument();
        FilterBounds.demanded(filter, (path, value) -> {
            if (!value.isBoolean() && !value.isNull()) {
                key.put(path.text(), new BsonInt32(1));
            }
        });
        return Optional.of(key)
                .filter(_ -> !key.isEmpty() && routing.timeSeries().isEmpty());
    }
}
