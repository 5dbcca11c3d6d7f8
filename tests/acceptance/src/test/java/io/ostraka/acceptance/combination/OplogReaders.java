package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.brief;
import static io.ostraka.acceptance.combination.Json.json;

import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** Reads a part of a member's oplog. Each insert must hold a version of the document that it names. */
final class OplogReaders {
    private static final int MAX_ENTRIES = 300;

    private OplogReaders() {}

    static void check(Cluster cluster, Model model, String member, Random random) {
        BsonDocument find = json(
                "{find: 'oplog.rs', filter: %s, skip: %d, limit: %d, $readPreference: {mode: 'nearest'}}",
                random.nextBoolean()
                        ? "{op: {$ne: 'n'}}"
                        : "{op: 'i', ns: '" + Slot.ALL.get(random.nextInt(Slot.ALL.size())) + "'}",
                random.nextBoolean() ? 0 : random.nextInt(MAX_ENTRIES),
                MAX_ENTRIES);
        if (random.nextBoolean()) {
            find.put("sort", json("{$natural: -1}"));
        }
        cluster.read(member, "local", find).stream()
                .flatMap(OplogReaders::operations)
                .filter(operation -> operation.getString("op").getValue().equals("i"))
                .forEach(insert -> checkInsert(model, insert, member));
    }

    private static Stream<BsonDocument> operations(BsonDocument entry) {
        return entry.getDocument("o").getArray("applyOps", new BsonArray(List.of(entry))).stream()
                .map(BsonValue::asDocument);
    }

    /** Ignores the cluster's own documents, and measurements, which appear as buckets. */
    private static void checkInsert(Model model, BsonDocument insert, String member) {
        BsonDocument document = insert.getDocument("o");
        if (document.containsKey("pad")
                && !(model.versions.contains(document)
                        && document.get("_id").equals(insert.getDocument("o2").get("_id")))) {
            throw new AssertionError("The oplog of " + member + " has an insert of " + insert.get("o2") + " into "
                    + insert.getString("ns").getValue() + " with the document " + brief(document));
        }
    }
}
