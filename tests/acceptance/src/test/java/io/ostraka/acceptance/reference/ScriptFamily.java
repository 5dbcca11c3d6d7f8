package io.ostraka.acceptance.reference;

import io.ostraka.core.bson.ValueOrder;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/** Scripts with every BSON type as argument and result, in each operator that runs them. */
final class ScriptFamily implements Family {
    private static final int DOCUMENTS = 8;
    private static final Grammar GRAMMAR = new Grammar("values", "scripts");

    /** Expressions of {@code x}, whose results avoid the documented differences of values in scripts. */
    private static final List<String> RESULTS = List.of(
            "x",
            "[x, 1]",
            "({ a: x, _id: 1 })",
            "typeof x",
            "x == 1",
            "!x",
            "typeof x == 'number' ? x * 2 + 1 : x",
            "x instanceof NumberLong ? [x + 1, String(x), x.top, x.bottom] : x instanceof ObjectId ? x.getTimestamp() : 0",
            "x instanceof BinData ? [x.hex(), x.type, x.len] : x instanceof Date ? new Date(x.getTime() + 1) : null",
            "typeof x == 'string' ? [x.length, hex_md5(x), x.toUpperCase()] : Array.isArray(x) && x.length",
            "JSON.stringify(x)",
            "tojson(x)",
            "x.x",
            "[NumberInt(7), NumberLong('9007199254740993'), NumberDecimal('1.50'), Timestamp(1, 2), MinKey, MaxKey]",
            "[UUID('867dee52-c331-484e-92d1-c56479b8e67e'), ISODate('2024-02-29T12:00:00Z'), function() {}, undefined]");

    @Override
    public int weight() {
        return 40;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        List<BsonDocument> documents = IntStream.range(0, DOCUMENTS)
                .mapToObj(id -> new BsonDocument("_id", new BsonInt32(id))
                        .append("k", new BsonInt32(shared.below(3)))
                        .append("v", GRAMMAR.generate("argument", shared)))
                .toList();
        // MongoDB changes a regular expression that a script returns.
        String result = "x instanceof RegExp ? [x.source, x.flags, x.test('A')] : (" + random.pick(RESULTS) + ")";
        String function = quoted("function(x) { return " + result + "; }");
        String ofField = "(x => " + result + ")(this.v)";
        BsonDocument command = switch (random.below(5)) {
            case 0 -> Draw.document("{find: '@coll', filter: {k: {$lt: 2}, $where: %s}}", quoted(ofField));
            case 1 ->
                Draw.document(
                        "{mapReduce: '@coll', map: %s, reduce: 'function(k, v) { return v[0]; }', out: {inline: 1}}",
                        quoted("function() { emit(this._id, { r: " + ofField + " }); }"));
            case 2 ->
                Draw.document(
                        "{aggregate: '@coll', cursor: {}, pipeline: [{$sort: {_id: 1}}, {$group: {_id: '$k', r: {$accumulator:"
                                + " {init: 'function() { return []; }', accumulate: %s, accumulateArgs: ['$v'],"
                                + " merge: 'function(a, b) { return a.concat(b); }', lang: 'js'}}}}]}",
                        quoted("function(all, x) { return all.concat([" + result + "]); }"));
            default ->
                Draw.document(
                        "{aggregate: '@coll', cursor: {}, pipeline: [{$project: {r: {$function: {body: %s, args: ['$v'], lang: 'js'}}}}]}",
                        function);
        };
        Case input = Case.of(documents, command).with(Case.Trait.UNORDERED);
        return shared.percent(30) ? input.shardedBy(AggregationFamily.HASHED_ID) : input;
    }

    private static String quoted(String source) {
        String json = new BsonDocument("s", new BsonString(source)).toJson();
        return json.substring(json.indexOf(':') + 1, json.length() - 1);
    }

    /** The order of inline results is unspecified. */
    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        BsonDocument reply = server.drain(command);
        if (reply.isArray("results")) {
            reply.getArray("results")
                    .sort(Comparator.comparing(row -> row.asDocument().get("_id"), ValueOrder.ORDER));
        }
        return reply;
    }
}
