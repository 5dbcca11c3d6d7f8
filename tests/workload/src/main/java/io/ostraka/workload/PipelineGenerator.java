package io.ostraka.workload;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Draws orders of about 500 bytes, and pipelines of two to eight stages that read them all and return little. It tracks
 * the type of each field, so that no pipeline fails.
 */
@NullMarked
public final class PipelineGenerator {
    private enum Type {
        NUMBER,
        STRING,
        DATE,
        STRINGS,
        ITEMS
    }

    private final Random random;
    private final Map<String, Type> fields = new LinkedHashMap<>();
    private int computed;

    public PipelineGenerator(long seed) {
        random = new Random(new SplittableRandom(seed).nextLong());
    }

    /** Returns an order as Extended JSON. */
    public String document(int id) {
        return "{_id: " + id + ", customer: " + random.nextInt(6_000) + ", status: 's" + random.nextInt(5)
                + "', name: 'customer " + Long.toHexString(random.nextLong()) + "', placed: {$date: "
                + (1_700_000_000_000L + 1_000L * random.nextInt(30_000_000)) + "}, total: "
                + random.nextInt(4_000) / 4.0
                + ", discount: " + random.nextInt(30) + ", address: {city: 'city" + random.nextInt(200) + "', zip: "
                + random.nextInt(100_000) + ", street: '" + random.nextInt(999) + " Harbor Road'}, tags: ["
                + several(1, 5, () -> "'tag" + random.nextInt(50) + "'") + "], items: ["
                + several(
                        1,
                        5,
                        () -> "{sku: 'sku" + random.nextInt(2_000) + "', quantity: " + random.nextInt(1, 9)
                                + ", price: " + random.nextInt(400) / 4.0 + "}")
                + "], note: '" + "deliver at noon ".repeat(random.nextInt(2, 6)) + "'}";
    }

    /** Returns the stages as a JSON array. */
    public String pipeline() {
        fields.clear();
        computed = 0;
        List.of("customer", "total", "discount", "address.zip").forEach(path -> fields.put(path, Type.NUMBER));
        List.of("status", "name", "address.city").forEach(path -> fields.put(path, Type.STRING));
        fields.put("placed", Type.DATE);
        fields.put("tags", Type.STRINGS);
        fields.put("items", Type.ITEMS);
        List<String> stages = new ArrayList<>();
        for (int i = random.nextInt(1, 6); i > 0; i--) {
            stages.add(streaming());
        }
        stages.addAll(blocking());
        return stages.toString();
    }

    private String streaming() {
        return switch (random.nextInt(6)) {
            case 0 -> "{$match: {'" + field(Type.NUMBER) + "': {$gte: " + random.nextInt(10) + "}}}";
            case 1 -> "{$match: {$expr: {$or: [" + condition() + ", " + condition() + "]}}}";
            case 2 -> unwind();
            case 3 -> project();
            default -> set();
        };
    }

    private String set() {
        Map<String, Type> added = new LinkedHashMap<>();
        String assignments = several(1, 3, () -> assignment(added));
        fields.putAll(added);
        return "{$set: {" + assignments + "}}";
    }

    private String project() {
        Map<String, Type> added = new LinkedHashMap<>();
        String assignment = assignment(added);
        fields.keySet()
                .removeIf(path -> !List.of("customer", "status", "placed").contains(path) && random.nextInt(3) == 0);
        String kept =
                fields.keySet().stream().map(path -> "'" + path + "': 1, ").collect(Collectors.joining());
        fields.putAll(added);
        return "{$project: {" + kept + assignment + "}}";
    }

    private String assignment(Map<String, Type> added) {
        String name = "f" + computed++;
        boolean numeric = random.nextInt(3) > 0;
        added.put(name, numeric ? Type.NUMBER : Type.STRING);
        return name + ": " + (numeric ? number(2) : string());
    }

    private String unwind() {
        if (random.nextBoolean() && fields.replace("tags", Type.STRINGS, Type.STRING)) {
            return "{$unwind: '$tags'}";
        }
        if (fields.remove("items") != null) {
            fields.put("items.sku", Type.STRING);
            fields.put("items.price", Type.NUMBER);
            return "{$unwind: '$items'}";
        }
        return set();
    }

    private List<String> blocking() {
        String key = one(path(Type.STRING), path(Type.NUMBER), string(), "{a: '$status', b: {$month: '$placed'}}");
        return switch (random.nextInt(5)) {
            case 0 ->
                List.of(
                        "{$sort: {'" + field(one(Type.NUMBER, Type.STRING, Type.DATE)) + "': " + one(1, -1) + "}}",
                        "{$limit: 20}");
            case 1 -> List.of("{$sortByCount: " + path(Type.STRING) + "}", "{$limit: 20}");
            case 2 -> List.of("{$group: {_id: '$status', a: " + accumulator() + ", b: " + accumulator() + "}}");
            default ->
                List.of(
                        "{$group: {_id: " + key + ", a: " + accumulator() + ", b: " + accumulator() + "}}",
                        "{$sort: {a: -1}}",
                        "{$limit: 20}");
        };
    }

    private String accumulator() {
        return one(
                "{$sum: 1}",
                "{" + one("$sum", "$avg") + ": " + number(1) + "}",
                "{" + one("$min", "$max", "$first", "$last") + ": " + path(one(Type.NUMBER, Type.STRING, Type.DATE))
                        + "}");
    }

    private String number(int depth) {
        boolean items = fields.containsKey("items");
        return switch (depth == 0 ? 0 : random.nextInt(items ? 8 : 5)) {
            case 0 -> path(Type.NUMBER);
            case 1, 2 ->
                "{" + one("$add", "$multiply", "$subtract") + ": [" + number(depth - 1) + ", " + number(0) + "]}";
            case 3 -> "{$cond: [" + condition() + ", " + number(depth - 1) + ", 0]}";
            case 4 -> "{" + one("$year", "$dayOfWeek", "$hour") + ": '$placed'}";
            case 5 -> "{$sum: {$map: {input: '$items', in: {$multiply: ['$$this.price', '$$this.quantity']}}}}";
            case 6 -> "{$size: {$filter: {input: '$items', cond: {$gt: ['$$this.quantity', 3]}}}}";
            default -> one("{$max: '$items.price'}", "{$size: '$items'}");
        };
    }

    private String string() {
        return switch (random.nextInt(5)) {
            case 0 -> "{$toUpper: " + path(Type.STRING) + "}";
            case 1 -> "{$concat: ['$status', '-', " + path(Type.STRING) + "]}";
            case 2 -> "{$substrCP: [" + path(Type.STRING) + ", 0, 5]}";
            case 3 -> "{$dateToString: {date: '$placed', format: '%Y-%m'}}";
            default -> fields.get("tags") == Type.STRINGS ? "{$first: '$tags'}" : path(Type.STRING);
        };
    }

    private String condition() {
        return one(
                "{$gt: [" + path(Type.NUMBER) + ", " + random.nextInt(20) + "]}",
                "{$in: ['$status', ['s0', 's2', 's3']]}",
                "{$ne: [" + path(Type.STRING) + ", 's1']}");
    }

    private String path(Type type) {
        return "'$" + field(type) + "'";
    }

    private String field(Type type) {
        List<String> names = fields.keySet().stream()
                .filter(name -> fields.get(name) == type)
                .toList();
        return names.get(random.nextInt(names.size()));
    }

    @SafeVarargs
    private <T> T one(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String several(int least, int most, Supplier<String> item) {
        return Stream.generate(item).limit(random.nextInt(least, most + 1)).collect(Collectors.joining(", "));
    }
}
