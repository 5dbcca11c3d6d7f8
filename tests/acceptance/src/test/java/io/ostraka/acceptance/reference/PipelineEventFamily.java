package io.ostraka.acceptance.reference;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The change event of a pipeline update, whose form depends on the sizes of the values and of their differences. */
final class PipelineEventFamily implements Family {
    private final ChangeEventFamily events = new ChangeEventFamily();

    @Override
    public int weight() {
        return 10;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        BsonDocument before = Draw.document("{l: %s, o: %s}", array(random, 2), document(random, 2));
        BsonDocument after = before.clone();
        // MongoDB can leave a field in place that a pipeline moves, so each name has one change.
        for (String name : new LinkedHashSet<>(random.list(1, 3, () -> random.word("a bb ccc d e")))) {
            change(random, after.get(random.word("l o")), name);
        }
        // The padding keeps MongoDB from reporting a replacement.
        BsonDocument stored =
                new BsonDocument("_id", new BsonInt32(0)).append("padding", new BsonString("p".repeat(2_000)));
        stored.putAll(before);
        return Case.of(
                        List.of(stored),
                        Draw.document(
                                "{update: '@coll', updates: [{q: {_id: 0}, u: [{$replaceWith: {$mergeObjects: ['$$ROOT', {$literal: %s}]}}]}]}",
                                after.toJson()))
                .with(Case.Trait.WRITES)
                .withSetup("{create: '@coll', changeStreamPreAndPostImages: {enabled: true}}");
    }

    private static String value(Draw random, int depth) {
        return switch (random.below(depth > 0 ? 5 : 3)) {
            case 0 -> random.word("1 2 null true 2.5");
            case 1, 2 -> "'" + "x".repeat(random.below(20)) + "'";
            case 3 -> array(random, depth - 1);
            default -> document(random, depth - 1);
        };
    }

    private static String array(Draw random, int depth) {
        return random.array(0, random.percent(10) ? 12 : 4, () -> value(random, depth));
    }

    private static String document(Draw random, int depth) {
        return Stream.of("a", "bb", "ccc", "d")
                .filter(_ -> random.percent(60))
                .map(name -> name + ": " + value(random, depth))
                .collect(Collectors.joining(", ", "{", "}"));
    }

    /** Sets, adds or removes one value somewhere inside. */
    private static void change(Draw random, BsonValue parent, String name) {
        List<BsonValue> nested = (parent.isArray()
                        ? parent.asArray().getValues()
                        : parent.asDocument().values())
                .stream().filter(child -> child.isArray() || child.isDocument()).toList();
        if (!nested.isEmpty() && random.percent(50)) {
            change(random, random.pick(nested), name);
            return;
        }
        BsonValue value = Draw.document("{v: %s}", value(random, 1)).get("v");
        boolean removes = random.percent(60);
        boolean adds = !removes || random.percent(50);
        if (parent instanceof BsonArray array) {
            int position = random.below(array.size() + 1);
            if (removes && position < array.size()) {
                array.remove(position);
            }
            if (adds) {
                array.add(position, value);
            }
        } else {
            BsonDocument fields = parent.asDocument();
            if (adds) {
                fields.put(name, value);
            } else {
                fields.remove(name);
            }
        }
    }

    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        return events.observe(server, command);
    }

    @Override
    public boolean shrinks(String field) {
        return false; // Smaller values would change the form of the event.
    }
}
