package io.ostraka.acceptance.reference;

import java.util.function.Supplier;

/** {@code $jsonSchema} filters. */
final class SchemaFamily implements Family {
    @Override
    public Case generate(Draw random, Draw shared) {
        // The root has no combinators: {not: {maxProperties: 2}} there crashes MongoDB 8.0.23.
        String schema = random.percent(85) ? "{properties: {a: " + schema(random, 2) + "}}" : schema(random, 0);
        return Case.of(
                Documents.collection(shared, 24), Draw.document("{find: '@coll', filter: {$jsonSchema: %s}}", schema));
    }

    private static String schema(Draw random, int depth) {
        return "{" + random.join(1, 2, () -> keyword(random, depth)) + "}";
    }

    private static String keyword(Draw random, int depth) {
        if (random.percent(3)) {
            return random.word(
                            "type bsonType enum minimum multipleOf minItems pattern required properties items not allOf title format dependencies uniqueItems")
                    + ": " + Documents.value(random, 1);
        }
        Supplier<String> inner = () -> schema(random, depth - 1);
        return switch (random.below(depth > 0 ? 14 : 8)) {
            case 0 ->
                random.word(
                        "type:'object' type:'array' type:['number','null'] type:'boolean' bsonType:'int' bsonType:['string','double']");
            case 1 -> "enum: " + random.array(1, 3, () -> Documents.value(random, 1));
            case 2 -> "minimum: " + Documents.number(random) + random.maybe(30, ", exclusiveMinimum: true");
            case 3 -> "maximum: " + Documents.number(random) + random.maybe(30, ", exclusiveMaximum: true");
            case 4 -> "multipleOf: " + random.word("2 0.01 0.1 0.5 3 NumberDecimal('0.05')");
            case 5 -> random.word("min max") + random.word("Length Items Properties") + ": " + random.below(4);
            case 6 ->
                random.word(
                        "pattern:'^a' pattern:'[0-9]' uniqueItems:true additionalProperties:false dependencies:{a:['b']}");
            case 7 -> "required: " + random.word("['a'] ['a','b'] ['0']");
            case 8 ->
                random.word("properties patternProperties dependencies") + ": {" + random.word("a b") + ": "
                        + inner.get() + "}";
            case 9, 10 -> random.word("items not additionalProperties") + ": " + inner.get();
            case 11 ->
                "items: " + random.array(0, 2, inner) + ", additionalItems: "
                        + random.pick("true", "false", inner.get());
            default -> random.word("allOf anyOf oneOf") + ": " + random.array(1, 3, inner);
        };
    }
}
