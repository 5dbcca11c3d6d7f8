package io.ostraka.workload;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A random collection with skewed data and indexes of every kind, and queries that an application could send to it. */
@NullMarked
public final class QueryGenerator {
    private static final List<String> SCALARS = List.of("a", "b", "c", "d", "e", "o.p", "o.q");
    private static final List<String> ARRAYS = List.of("tags", "items.v", "items.w");

    private static final int BATCH = 5_000;

    private record Column(int cardinality, double skew, double missing, int type) {}

    private final Random random;
    private final int size;
    private final Map<String, Column> columns = new HashMap<>();
    private final List<List<String>> keys = new ArrayList<>();
    private final List<String> special = new ArrayList<>();

    public QueryGenerator(long seed, int size) {
        random = new Random(new SplittableRandom(seed).nextLong());
        this.size = size;
        Stream.concat(SCALARS.stream(), ARRAYS.stream())
                .forEach(path -> columns.put(
                        path,
                        new Column(
                                one(2, 5, 30, 300, size),
                                one(1.0, 1.0, 3.0, 8.0),
                                one(0.0, 0.0, 0.0, 0.1, 0.95),
                                random.nextInt(4))));
    }

    @SafeVarargs
    private <T> T one(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private <T> T among(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String several(int least, int most, Supplier<String> item) {
        return Stream.generate(item).limit(random.nextInt(least, most + 1)).collect(Collectors.joining(", "));
    }

    private Column column(String path) {
        return Objects.requireNonNull(columns.get(path));
    }

    private int rank(String path) {
        return (int) (column(path).cardinality * Math.pow(random.nextDouble(), column(path).skew));
    }

    private String value(String path) {
        return value(path, rank(path));
    }

    private String value(String path, int rank) {
        return switch (column(path).type) {
            case 0 -> "'s" + (10_000 + rank) + "'";
            case 1 -> "{$date: " + 1_000L * rank + "}";
            case 2 -> rank + ".5";
            default -> Integer.toString(rank);
        };
    }

    private String fields(String prefix, String... names) {
        return Stream.of(names)
                .filter(name -> random.nextDouble() >= column(prefix + name).missing)
                .map(name -> name + ": " + value(prefix + name) + ", ")
                .collect(Collectors.joining());
    }

    private String point() {
        return "[" + 20 * random.nextDouble() + ", " + 20 * random.nextDouble() + "]";
    }

    /** Returns the commands that load and index the collection, which is named {@code @coll}. Some indexes are invalid. */
    public List<String> setup() {
        return Stream.concat(
                        IntStream.iterate(0, from -> from < size, from -> from + BATCH)
                                .mapToObj(this::insert),
                        indexes().stream())
                .toList();
    }

    private String insert(int from) {
        return "{insert: '@coll', documents: "
                + IntStream.range(from, Math.min(size, from + BATCH))
                        .mapToObj(id -> "{_id: " + id + ", " + fields("", "a", "b", "c", "d", "e")
                                + "o: {" + fields("o.", "p", "q") + "}, tags: [" + several(0, 3, () -> value("tags"))
                                + "], items: [" + several(1, 3, () -> "{" + fields("items.", "v", "w") + "}")
                                + "], at: " + point() + ", text: '" + several(1, 3, () -> "w" + rank("a")) + "', ref: "
                                + random.nextInt(size) + "}")
                        .toList()
                + "}";
    }

    private String anyPath() {
        return among(random.nextInt(4) == 0 ? ARRAYS : SCALARS);
    }

    private List<String> indexes() {
        return IntStream.range(0, random.nextInt(2, 7))
                .mapToObj(i -> "{createIndexes: '@coll', indexes: [{name: 'i" + i + "', key: " + index() + "}]}")
                .toList();
    }

    private String index() {
        List<String> key =
                Stream.generate(this::anyPath).limit(one(1, 2, 2, 3)).distinct().toList();
        keys.add(key);
        String path = among(key);
        return switch (random.nextInt(16)) {
            case 0, 1 -> pattern(key) + ", sparse: true";
            case 2, 3 ->
                pattern(key) + ", partialFilterExpression: {'" + path + "': "
                        + one("{$exists: true}", "{$gte: " + value(path) + "}") + "}";
            case 4 -> "{'" + path + "': 'hashed'}";
            case 5 -> one("{'$**': 1}", "{'o.$**': 1}");
            case 6 -> pattern(key) + ", collation: {locale: 'en', strength: 2}";
            case 7 -> {
                special.add("{$text: {$search: 'w" + rank("a") + "'}}");
                yield "{text: 'text'}";
            }
            case 8 -> {
                special.add("{at: {$geoWithin: {$centerSphere: [" + point() + ", 0.03]}}}");
                yield one("{at: '2dsphere'}", "{at: '2d'}");
            }
            default -> pattern(key);
        };
    }

    private String pattern(List<String> paths) {
        return paths.stream()
                .map(path -> "'" + path + "': " + one(1, 1, -1))
                .collect(Collectors.joining(", ", "{", "}"));
    }

    private String test(String path) {
        int rank = one(rank(path), random.nextInt(column(path).cardinality));
        String value = value(path, rank);
        return switch (random.nextInt(20)) {
            case 0, 1, 2 -> "{" + one("$gt", "$gte", "$lt", "$lte") + ": " + value + "}";
            case 3, 4, 5 -> "{$gte: " + value + ", $lt: " + value(path, rank + one(1, 3, 20)) + "}";
            case 6, 7, 8 -> "{$in: [" + several(1, one(3, 40), () -> value(path)) + "]}";
            case 9 -> one("{$ne: " + value + "}", "{$nin: [null, " + value + "]}", "{$not: {$lt: " + value + "}}");
            case 10 -> one("null", "{$ne: null}", "{$exists: true}", "{$exists: false}", "{$type: 'string'}");
            case 11 -> column(path).type == 0 ? one("/^s100" + rank % 10 + "/", "/" + rank + "$/") : value;
            case 12 -> path.equals("tags") ? "{$all: [" + value(path) + ", " + value + "]}" : value;
            default -> value;
        };
    }

    private String condition(String path) {
        if (path.startsWith("items") && random.nextBoolean()) {
            return "{items: {$elemMatch: {v: " + test("items.v") + one("", ", w: " + test("items.w")) + "}}}";
        }
        return random.nextInt(25) == 0
                ? "{$expr: {$eq: ['$" + path + "', " + value(path) + "]}}"
                : "{'" + path + "': " + test(path) + "}";
    }

    private String filter(int depth) {
        List<String> all = new ArrayList<>();
        boolean or = depth > 0 && random.nextInt(5) == 0;
        among(keys).stream().filter(_ -> random.nextInt(4) > (or ? 2 : 0)).forEach(path -> all.add(condition(path)));
        if (or) {
            all.add("{$or: [" + several(2, 4, () -> filter(depth - 1)) + "]}");
        }
        if (all.isEmpty() || random.nextInt(4) == 0) {
            all.add(condition(anyPath()));
        }
        if (depth == 2 && !special.isEmpty() && random.nextInt(8) == 0) {
            all.add(among(special));
        }
        Collections.shuffle(all, random);
        return all.size() == 1 ? all.getFirst() : "{$and: " + all + "}";
    }

    /** Returns a command whose answer is defined up to its order. Sorts return only their keys, because ties are unspecified. */
    public String query() {
        String filter = random.nextInt(15) == 0 ? "{}" : filter(2);
        List<String> key = among(keys);
        List<String> indexed = key.subList(random.nextInt(key.size()), key.size()).stream()
                .filter(SCALARS::contains)
                .toList();
        List<String> sorted = indexed.isEmpty() ? List.of(among(SCALARS)) : indexed;
        String shown =
                "{_id: 0, k: " + sorted.stream().map(path -> "'$" + path + "'").toList() + "}";
        String find = "{find: '@coll', batchSize: 1000000, filter: " + filter;
        return switch (random.nextInt(10)) {
            case 0, 1 -> find + ", projection: {_id: 1}}";
            case 2, 3, 4 ->
                find + ", sort: " + pattern(sorted) + ", skip: " + one(0, 0, 30) + ", limit: " + one(1, 10, 50)
                        + ", projection: " + shown + "}";
            case 5 -> "{count: '@coll', query: " + filter + "}";
            case 6 -> "{distinct: '@coll', key: '" + among(key) + "', query: " + filter + "}";
            default ->
                "{aggregate: '@coll', cursor: {batchSize: 1000000}, pipeline: [" + pipeline(filter, sorted, shown)
                        + "]}";
        };
    }

    private String pipeline(String filter, List<String> sorted, String shown) {
        String join = one(
                "{$lookup: {from: '@coll', localField: 'ref', foreignField: '_id', as: 'j'}}, ",
                "{$lookup: {from: '@coll', let: {r: '$ref'}, pipeline: [{$match: {$expr: {$eq: ['$_id', '$$r']}}}], as: 'j'}}, ");
        String before = filter.contains("$text")
                ? ""
                : one(
                        "",
                        "",
                        "",
                        "{$set: {'o.y': 1}}, ",
                        "{$unset: 'text'}, ",
                        "{$unionWith: '@coll'}, ",
                        "{$unwind: '$tags'}, ");
        String sort = "{$sort: " + pattern(sorted) + "}, ";
        String group = "{$group: {_id: '$" + sorted.getFirst() + "'";
        return before + "{$match: " + filter + "}, "
                + one(
                        "{$count: 'n'}",
                        group + "}}",
                        group + ", n: {$sum: 1}}}",
                        sort + group + ", k: {$first: '$" + sorted.getLast() + "'}}}",
                        one("", join, "{$set: {z: '$a'}}, ") + sort + "{$limit: 10}, {$project: " + shown + "}",
                        "{$setWindowFields: {sortBy: {'" + sorted.getFirst()
                                + "': 1}, output: {r: {$documentNumber: {}}}}}, {$limit: 5}, {$project: {_id: 0, r: 1}}");
    }
}
