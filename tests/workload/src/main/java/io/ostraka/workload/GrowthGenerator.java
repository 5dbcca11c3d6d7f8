package io.ostraka.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Draws requests whose input grows in one {@link Dimension}. A seed gives the same requests at every scale, so that their costs can be
 * compared. Some requests are invalid.
 */
@NullMarked
public final class GrowthGenerator {
    /** A property of the input, with its size at scale 1. */
    public enum Dimension {
        ARRAY_LENGTH(100),
        NESTING(9),
        FIELD_COUNT(200),
        STRING_LENGTH(20_000),
        LIST_LENGTH(100),
        INDEX_COUNT(5),
        BATCH_LENGTH(30),
        DUPLICATE_PERCENT(5),
        SHARDS_TOUCHED(1);

        private final int size;

        Dimension(int size) {
            this.size = size;
        }

        /** Whether the collection is sharded by {@code t}, with the value {@code i} on shard {@code i}. */
        public boolean isSharded() {
            return compareTo(BATCH_LENGTH) >= 0;
        }
    }

    /**
     * A command on the collection {@code @coll}.
     *
     * @param name a short form that does not depend on the scale
     * @param before the commands that put the collection into the state that it needs
     */
    public record Request(String name, String command, List<String> before) {}

    /** The number of shards that the sharded dimensions need. */
    public static final int SHARDS = 10;

    private static final int SMALL = 3;
    private static final int MANY_DOCUMENTS = 2_000;
    private static final int FIRST_NEW_ID = 100_000;

    private static final List<String> STAGES = List.of(
            "{$set: {x: {$add: ['$k', 1]}}}",
            "{$set: {'report.x': '$k'}}",
            "{$set: {x: {all: '$notes', k: '$k'}}}",
            "{$set: {'@deep': 5}}",
            "{$unset: 'report.title'}",
            "{$unset: ['wide.f1', 'f2']}",
            "{$project: {k: 1, lines: 1, notes: 1, 'report.lines.k': 1, text: 1, wide: 1, deep: 1}}",
            "{$match: {'report.lines.k': {$gte: 0}}}",
            "{$match: {'lines.k': {$ne: 3}, '@deep': {$ne: 0}}}",
            "{$match: {$expr: {$gte: [{$size: '$notes'}, 0]}}}",
            "{$replaceWith: {$mergeObjects: ['$$ROOT', {x: '$k'}]}}",
            "{$replaceWith: {$mergeObjects: ['$$ROOT', '$report']}}",
            "{$replaceWith: {$setField: {input: '$$ROOT', field: 'x', value: 1}}}",
            "{$set: {x: {$getField: 'k'}, y: {$arrayElemAt: ['$notes', 1]}}}",
            "{$set: {x: '$$ROOT'}}",
            "{$lookup: {from: '@coll', localField: 'k', foreignField: '_id', pipeline: [{$project: {k: 1}}], as: 'x'}}");

    /** Stages whose work follows the size of a document. They are not drawn after an {@code $unwind}. */
    private static final List<String> DOCUMENT_STAGES = List.of(
            "{$redact: {$cond: [{$eq: ['$k', 3]}, '$$PRUNE', '$$DESCEND']}}",
            "{$set: {'lines.x': '$k'}}",
            "{$unset: 'lines.text'}",
            "{$match: {lines: {$elemMatch: {k: {$gt: 8}, text: {$exists: true}}}}}",
            "{$match: {text: {$not: /z[0-9]+z/i}}}",
            "{$match: {$jsonSchema: {properties: {lines: {uniqueItems: true}, wide: {additionalProperties: {bsonType: 'int'}}}}}}",
            "{$setWindowFields: {sortBy: {k: 1}, output: {x: {$push: '$wide', window: {documents: [-1, 0]}}}}}");

    private static final List<String> EXPRESSIONS = List.of(
            "{$map: {input: '$numbers', in: {$arrayElemAt: ['$notes', '$$this']}}}",
            "{$filter: {input: '$lines', cond: {$in: ['$$this.k', [1, 2]]}}}",
            "{$reduce: {input: '$lines.text', initialValue: '', in: {$concat: ['$$value', '$$this']}}}",
            "{$reduce: {input: '$numbers', initialValue: [], in: {$concatArrays: ['$$value', ['$$this']]}}}",
            "{$reduce: {input: '$lines', initialValue: {}, in: {$mergeObjects: ['$$value', '$$this']}}}",
            "{$setUnion: ['$numbers', '$lines.k']}",
            "{$setDifference: ['$lines', '$notes']}",
            "{$sortArray: {input: '$lines', sortBy: {k: 1, n: -1}}}",
            "{$zip: {inputs: ['$numbers', '$notes']}}",
            "{$arrayToObject: {$objectToArray: '$wide'}}",
            "{$map: {input: {$objectToArray: '$wide'}, in: {$getField: {input: '$wide', field: '$$this.k'}}}}",
            "{$objectToArray: '$$ROOT'}",
            "{$cmp: ['$deep', '$deep']}",
            "{$bsonSize: '$$ROOT'}",
            "{$split: ['$text', ' ']}",
            "{$replaceAll: {input: '$text', find: 'w1', replacement: 'xyz'}}",
            "{$size: {$regexFindAll: {input: '$text', regex: 'w[0-9]+'}}}",
            "{$indexOfCP: [{$toUpper: '$text'}, 'none']}",
            "{$map: {input: {$range: [0, 200]}, in: {$substrCP: ['$text', '$$this', 2]}}}",
            "{$map: {input: {$range: [0, 200]}, in: {$substrBytes: ['$text', '$$this', 2]}}}",
            "{$map: {input: {$range: [0, 200]}, in: {$strLenBytes: '$text'}}}",
            "{$trim: {input: '$text', chars: 'w0123456789 '}}");

    private static final List<String> ACCUMULATORS = List.of(
            "{$sum: '$k'}",
            "{$last: '$notes'}",
            "{$first: '$$ROOT'}",
            "{$last: '$$ROOT'}",
            "{$last: '$report'}",
            "{$max: '$report.lines.k'}",
            "{$addToSet: '$lines.k'}",
            "{$top: {sortBy: {'lines.n': -1}, output: '$notes'}}",
            "{$lastN: {n: 2, input: '$text'}}");

    private static final List<String> UPDATES = List.of(
            "{$inc: {'lines.$[].k': 1}}",
            "{$set: {'report.lines.$[i].text': 'x'}}, arrayFilters: [{'i.k': {$gt: 4}}]",
            "{$pull: {lines: {k: {$in: [1, 2, 3]}}}}",
            "{$pullAll: {numbers: @numbers}}",
            "{$addToSet: {numbers: {$each: @others}}}",
            "{$push: {lines: {$each: [{k: 4, n: -1}], $sort: {k: 1, n: 1}}}}",
            "{$push: {numbers: {$each: @others, $position: 0}}}",
            "{$set: @assignments}",
            "{$unset: @assignments}",
            "{$rename: {wide: 'broad', '@deep': 'x'}}",
            "{$inc: {'@deep': 1}}",
            "{$max: {text: 'z'}}",
            "[{$set: {x: @expression}}]",
            "[{$set: @assignments}]",
            "[{$unset: 'lines.text'}]");

    private final Random random;
    private final Dimension dimension;
    private final int size;

    public GrowthGenerator(long seed, Dimension dimension, int scale) {
        random = new Random(new SplittableRandom(seed + dimension.name().hashCode()).nextLong());
        this.dimension = dimension;
        size = scale * dimension.size;
    }

    private int sizeOf(Dimension wanted, int otherwise) {
        return dimension == wanted ? size : otherwise;
    }

    private static String join(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(", "));
    }

    private String one(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String one(String... choices) {
        return one(List.of(choices));
    }

    private boolean hasLargeDocuments() {
        return dimension.compareTo(Dimension.STRING_LENGTH) <= 0;
    }

    /** Returns the commands that fill an empty collection. */
    public List<String> setup() {
        List<String> commands = new ArrayList<>();
        if (hasLargeDocuments()) {
            int count = dimension == Dimension.NESTING ? 200 : 2;
            commands.add(insert(join(count, this::largeDocument), true));
            commands.add("{createIndexes: '@coll', indexes: [{name: 'n', key: {numbers: 1}}]}");
            return commands;
        }
        commands.add(insert(join(MANY_DOCUMENTS, this::smallDocument), true));
        String indexes =
                join(sizeOf(Dimension.INDEX_COUNT, 1), i -> "{name: 'i" + i + "', key: {k: 1, 'f" + i + "': 1}}");
        commands.add("{createIndexes: '@coll', indexes: [" + indexes + "]}");
        return commands;
    }

    private static String insert(String documents, boolean ordered) {
        return "{insert: '@coll', ordered: " + ordered + ", documents: [" + documents + "]}";
    }

    private String largeDocument(int id) {
        int length = sizeOf(Dimension.ARRAY_LENGTH, dimension == Dimension.NESTING ? SMALL : 30);
        String lines =
                "[" + join(length, i -> "{k: " + i % 10 + ", n: " + i + ", text: 'line " + i + " of the order'}") + "]";
        String fields = join(sizeOf(Dimension.FIELD_COUNT, SMALL), i -> "f" + i + ": " + i);
        int depth = sizeOf(Dimension.NESTING, 1);
        StringBuilder text = new StringBuilder();
        for (int word = 0; text.length() < sizeOf(Dimension.STRING_LENGTH, 20); word++) {
            text.append('w').append(word % 977).append(' ');
        }
        return "{_id: " + id + ", " + fields + ", lines: " + lines + ", notes: " + lines + ", numbers: ["
                + join(length, Integer::toString) + "], report: {title: 'a', lines: " + lines + ", notes: " + lines
                + "}, wide: {" + fields + "}, deep: " + "{side: [1, 2], d: ".repeat(depth) + "1" + "}".repeat(depth)
                + ", text: '" + text + "', k: " + id % 2 + "}";
    }

    private String smallDocument(int id) {
        return "{_id: 'd" + id + "', " + values(id) + "}";
    }

    private String values(int id) {
        return "t: " + id % SHARDS + ", k: " + id % 500 + ", n: " + id + ", f0: " + id % 7 + ", tags: [" + id % 11
                + ", " + id % 301 + "], name: 'name " + id + "'";
    }

    public Request request() {
        return switch (dimension) {
            case ARRAY_LENGTH, NESTING, FIELD_COUNT, STRING_LENGTH -> random.nextInt(3) == 0 ? update() : pipeline();
            case LIST_LENGTH -> list();
            case INDEX_COUNT -> random.nextBoolean() ? read("{k: 7, f0: {$gte: 1}}", "a find") : batch();
            case BATCH_LENGTH, DUPLICATE_PERCENT -> batch();
            case SHARDS_TOUCHED ->
                random.nextBoolean()
                        ? read("{t: {$in: [" + join(size, Integer::toString) + "]}, k: {$lt: 20}}", "a read")
                        : batch();
        };
    }

    private String fill(String template) {
        int length = sizeOf(Dimension.ARRAY_LENGTH, SMALL);
        return template.replace("@deep", "deep" + ".d".repeat(sizeOf(Dimension.NESTING, 1)))
                .replace("@numbers", "[" + join(length, i -> Integer.toString(2 * i)) + "]")
                .replace("@others", "[" + join(length, i -> Integer.toString(-i)) + "]")
                .replace(
                        "@assignments",
                        "{" + join(sizeOf(Dimension.FIELD_COUNT, SMALL), i -> "'wide.f" + i + "': -1") + "}");
    }

    private Request pipeline() {
        List<String> stages = new ArrayList<>();
        boolean unwinds = random.nextBoolean();
        String array = one("lines", "report.lines");
        if (unwinds) {
            stages.add("{$unwind: {path: '$" + array + "'" + one("", ", includeArrayIndex: 'i'") + "}}");
        }
        for (int i = random.nextInt(1, 3); i > 0; i--) {
            stages.add(one(unwinds || random.nextBoolean() ? STAGES : DOCUMENT_STAGES));
        }
        if (!unwinds) {
            stages.add("{$group: {_id: '$k', v: {$last: " + one(EXPRESSIONS) + "}}}");
        } else if (random.nextInt(4) == 0) {
            stages.add("{$sort: {'" + array + ".n': -1}}, {$limit: 3}, {$set: {v: '$notes'}}");
        } else {
            stages.add("{$group: {_id: '$k', v: " + one(ACCUMULATORS) + "}}");
        }
        stages.add("{$project: {_id: 0, type: {$type: '$v'}}}");
        return new Request(
                stages.subList(0, stages.size() - 1).toString(),
                fill("{aggregate: '@coll', cursor: {}, pipeline: " + stages + "}"),
                List.of());
    }

    private Request update() {
        String change = one(UPDATES).replace("@expression", one(EXPRESSIONS));
        return new Request(
                "update " + change,
                fill("{update: '@coll', updates: [{q: {_id: 0}, u: " + change + "}]}"),
                List.of("{update: '@coll', updates: [{q: {_id: 0}, u: " + largeDocument(0) + "}]}"));
    }

    private Request list() {
        String item = one(
                "{k: {$in: [#]}}",
                "{k: {$gte: 5}, n: {$nin: [#]}}",
                "{tags: {$all: [#]}}",
                "{k: {$in: [#]}, f0: {$in: [#]}}",
                "{$expr: {$in: ['$n', [#]]}}",
                "{$or: [{k: #}]}",
                "{$or: [{k: #, f0: {$gte: 3}}]}",
                "{$or: [{n: #, f0: 1}]}",
                "{$or: [{k: {$gt: #, $lt: 9999}}]}",
                "{$nor: [{n: #}]}",
                "{$and: [{n: {$ne: #}}]}",
                "{name: {$in: [/^name #x/]}}");
        String filter = Pattern.compile("\\[([^\\[\\]]*#[^\\[\\]]*)]")
                .matcher(item)
                .replaceAll(list -> Matcher.quoteReplacement("["
                        + join(size, i -> list.group(1).replace("#", Integer.toString(3 * i))) + "]"));
        return read(filter, item);
    }

    /** No read returns {@code count}, whose value depends on how often each server has repeated the updates of a batch. */
    private Request read(String filter, String name) {
        String command = one(
                "{find: '@coll', filter: %, projection: {n: 1}, batchSize: 9999}",
                "{find: '@coll', filter: %, projection: {count: 0}, sort: {f0: 1, n: 1}, limit: 5}",
                "{count: '@coll', query: %}",
                "{distinct: '@coll', key: 'f0', query: %}",
                "{aggregate: '@coll', cursor: {}, pipeline: [{$match: %}, {$group: {_id: '$f0', n: {$sum: '$n'}}}]}",
                "{update: '@coll', updates: [{q: %, u: {$max: {n: 0}}, multi: true}]}");
        return new Request(command.replace("%", name), command.replace("%", filter), List.of());
    }

    /** A batch has stored and new documents. With duplicates, that share of the inserts fails. */
    private Request batch() {
        int length = sizeOf(Dimension.BATCH_LENGTH, 100);
        int shards = sizeOf(Dimension.SHARDS_TOUCHED, SMALL);
        int stored = sizeOf(Dimension.DUPLICATE_PERCENT, 0);
        boolean ordered = stored == 0 && random.nextBoolean();
        IntFunction<Integer> old = i -> (i / shards * SHARDS + i % shards) % MANY_DOCUMENTS;
        IntFunction<Integer> id = i -> i * 37 % 100 < stored ? old.apply(i) : FIRST_NEW_ID + i * SHARDS + i % shards;
        String kind = stored > 0
                ? one("insert", "upsert")
                : one("insert", "upsert", "upsert by _id", "update", "update by _id", "delete by _id", "bulkWrite");
        String statements = join(length, i -> switch (kind) {
            case "insert" -> smallDocument(id.apply(i));
            case "upsert" -> "{q: " + key(id.apply(i)) + ", u: {" + values(id.apply(i)) + "}, upsert: true}";
            case "upsert by _id" ->
                "{q: {_id: 'd" + id.apply(i) + "'}, u: {" + values(id.apply(i)) + "}, upsert: true}";
            case "update" -> "{q: " + key(old.apply(i)) + ", u: {$inc: {count: 1}}}";
            case "update by _id" -> "{q: {_id: 'd" + old.apply(i) + "'}, u: {$inc: {count: 1}}}";
            case "delete by _id" -> "{q: {_id: 'd" + (FIRST_NEW_ID + i * SHARDS + i % shards) + "'}, limit: 1}";
            default ->
                i % 2 == 0
                        ? "{update: 0, filter: " + key(old.apply(0)) + ", updateMods: {$inc: {count: 1}}}"
                        : "{delete: 0, filter: {_id: 'none', t: 0}}";
        });
        String command = switch (kind) {
            case "insert" -> insert(statements, ordered);
            case "delete by _id" -> "{delete: '@coll', ordered: " + ordered + ", deletes: [" + statements + "]}";
            case "bulkWrite" ->
                "{bulkWrite: 1, $db: 'admin', errorsOnly: true, ordered: " + ordered
                        + ", nsInfo: [{ns: '@db.@coll'}], ops: [" + statements + "]}";
            default -> "{update: '@coll', ordered: " + ordered + ", updates: [" + statements + "]}";
        };
        List<String> before = new ArrayList<>();
        before.add("{delete: '@coll', deletes: [{q: {n: {$gte: " + FIRST_NEW_ID + "}}, limit: 0}]}");
        if (kind.equals("delete by _id")) {
            before.add(insert(join(length, i -> smallDocument(FIRST_NEW_ID + i * SHARDS + i % shards)), false));
        }
        return new Request((ordered ? "ordered " : "unordered ") + kind, command, before);
    }

    private static String key(int id) {
        return "{_id: 'd" + id + "', t: " + id % SHARDS + "}";
    }
}
