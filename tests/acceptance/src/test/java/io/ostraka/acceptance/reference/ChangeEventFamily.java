package io.ostraka.acceptance.reference;

import java.util.Comparator;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/** The change event of an update to one document. */
final class ChangeEventFamily implements Family {
    private static final int MAX_POLLS = 60;

    @Override
    public int weight() {
        return 20;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        BsonDocument document = Draw.document(
                "{_id: 0, n: 1, o: {x: 1, y: {z: 1}, '0': 1}, a: %s, d: %s}",
                random.array(0, 4, () -> random.word("1 2 3")),
                random.array(1, 3, () -> "{x: " + random.below(3) + ", l: [1]}"));
        String update = random.percent(5) ? "n: 5" : random.join(1, 3, () -> operator(random));
        return Case.of(List.of(document), Draw.document("{update: '@coll', updates: [{q: {_id: 0}, u: {%s}}]}", update))
                .with(Case.Trait.WRITES)
                .withSetup("{create: '@coll', changeStreamPreAndPostImages: {enabled: true}}");
    }

    private static String operator(Draw random) {
        String path = random.word(
                "'n' 'o' 'o.x' 'o.y' 'o.y.z' 'o.0' 'a' 'a.0' 'a.5' 'a.$[]' 'd.0' 'd.0.x' 'd.$[].x' 'd.1.y' 'p.q'");
        String array = random.word("'a' 'a' 'd' 'd.0.l' 'd.$[].l' 'p'");
        return switch (random.below(8)) {
            case 0, 1, 2 ->
                random.word("$set $set $max") + ": {" + path + ": " + random.word("1 2 null {x:1} {z:2} [1,2] []")
                        + "}";
            case 3 -> "$unset: {" + path + ": 1}";
            case 4 ->
                "$push: {" + array + ": "
                        + random.word(
                                "1 {$each:[4,5]} {$each:[9],$position:0} {$each:[9],$sort:1} {$each:[9],$slice:-2}")
                        + "}";
            case 5, 6 -> random.word("$addToSet $pop $pull") + ": {" + array + ": 1}";
            default -> "$rename: {" + random.word("'n':'m' 'o.y':'d' 'a':'o.y' 'a':'d'") + "}";
        };
    }

    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        BsonValue cursor = server.run(
                        "{aggregate: '@coll', cursor: {}, pipeline: [{$changeStream: {showExpandedEvents: true, fullDocument: 'required', fullDocumentBeforeChange: 'required'}},"
                                + " {$match: {operationType: {$in: ['update', 'replace']}}}, {$unset: ['clusterTime', 'wallTime', 'collectionUUID', 'ns']}]}")
                .getDocument("cursor")
                .get("id");
        BsonDocument reply = server.run(command);
        int expected = reply.getNumber("nModified", new BsonInt32(0)).intValue();
        BsonArray events = new BsonArray();
        for (int poll = 0; poll < MAX_POLLS && events.size() < expected; poll++) {
            events.addAll(server.run(new BsonDocument("getMore", cursor).append("collection", new BsonString("@coll")))
                    .getDocument("cursor")
                    .getArray("nextBatch"));
        }
        server.run(Draw.document("{killCursors: '@coll'}").append("cursors", new BsonArray(List.of(cursor))));
        for (BsonValue event : events) {
            event.asDocument().remove("_id");
            if (event.asDocument().get("updateDescription") instanceof BsonDocument description) {
                DdlReplies.sortFields(description.getDocument("updatedFields"));
                description.getArray("removedFields").sort(Comparator.comparing(BsonValue::asString));
            }
        }
        return reply.append("events", events);
    }
}
