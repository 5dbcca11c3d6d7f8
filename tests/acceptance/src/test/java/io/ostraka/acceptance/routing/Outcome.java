package io.ostraka.acceptance.routing;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The replies to a combination and the documents after it, without what two correct servers may report differently.
 *
 * @param documents sorted, with the output of an {@code $out}
 */
record Outcome(List<BsonDocument> replies, List<BsonDocument> documents) {
    private static final Set<String> UNCOMPARED = Set.of(
            "$clusterTime",
            "operationTime",
            "opTime",
            "electionId",
            "recoveryToken",
            "retriedStmtId",
            "retriedStmtIds",
            "errmsg",
            "collation",
            "codeName");
    private static final Comparator<BsonValue> BY_TEXT = Comparator.comparing(BsonValue::toString);

    static Outcome of(
            Combination combination, List<BsonDocument> replies, List<BsonDocument> before, List<BsonDocument> after) {
        List<BsonDocument> documents = after.stream()
                .map(document -> normalize(document).asDocument())
                .sorted(BY_TEXT)
                .toList();
        if (combination.choosesAnyMatch()) {
            int unchanged = (int) after.stream().filter(before::contains).count();
            documents = List.of(new BsonDocument("count", new BsonInt32(after.size()))
                    .append("unchanged", new BsonInt32(unchanged)));
        }
        Outcome outcome = new Outcome(
                replies.stream().map(reply -> reply(combination, reply)).toList(), documents);
        return combination.context().isTransaction() && !outcome.errors().isEmpty() ? outcome.aborted() : outcome;
    }

    /** Keeps the first error of a transaction and whether it committed. Counts mean nothing after an abort. */
    private Outcome aborted() {
        BsonDocument reply = new BsonDocument("code", new BsonInt32(errors().getFirst()));
        replies.subList(1, replies.size()).forEach(commit -> reply.put("commit", commit.get("ok")));
        return new Outcome(List.of(reply), documents);
    }

    private static BsonDocument reply(Combination combination, BsonDocument received) {
        BsonDocument reply = normalize(received).asDocument();
        for (String name : List.of("documents", "values", "results")) {
            if (reply.get(name) instanceof BsonArray array && !combination.hasOrderedResult()) {
                reply.put(name, new BsonArray(array.stream().sorted(BY_TEXT).toList()));
            }
        }
        if (combination.choosesAnyMatch() && reply.isDocument("value")) {
            reply.put("value", new BsonString("any match"));
        }
        return reply;
    }

    private static BsonValue normalize(BsonValue value) {
        if (value instanceof BsonDocument document) {
            BsonDocument kept = new BsonDocument();
            document.forEach((name, field) -> {
                if (!UNCOMPARED.contains(name)) {
                    kept.put(name, normalize(field));
                }
            });
            return kept;
        }
        if (value instanceof BsonArray array) {
            return new BsonArray(array.stream().map(Outcome::normalize).toList());
        }
        return value.isObjectId() ? new BsonString("generated") : value;
    }

    /** Returns the error codes of the first reply, those of single statements included. */
    List<Integer> errors() {
        BsonDocument reply = replies.getFirst();
        List<BsonValue> candidates = new ArrayList<>(List.of(reply));
        candidates.addAll(reply.getArray("writeErrors", new BsonArray()));
        candidates.addAll(reply.getArray("documents", new BsonArray()));
        return candidates.stream()
                .filter(candidate -> candidate.asDocument().containsKey("code"))
                .map(candidate -> candidate.asDocument().getNumber("code").intValue())
                .toList();
    }

    /** Returns a text that differs if any value, its type or the order of a stored document's fields does. */
    String text() {
        List<String> lines = new ArrayList<>();
        for (BsonDocument reply : replies) {
            Map<String, BsonValue> sorted = new TreeMap<>(reply);
            lines.add(sorted.toString());
        }
        documents.forEach(document -> lines.add(document.toString()));
        return String.join("\n", lines);
    }

    /**
     * Returns what can be compared with MongoDB. It orders the fields of an upsert differently, has several types for
     * {@code ok}, ignores the projection in a retry, and commits a transaction whose only statement a router rejected.
     */
    Outcome forMongodb() {
        BsonDocument first = sortFields(replies.getFirst()).asDocument();
        first.remove("ok");
        first.remove("commit");
        return new Outcome(
                List.of(first),
                documents.stream()
                        .map(document -> sortFields(document).asDocument())
                        .sorted(BY_TEXT)
                        .toList());
    }

    private static BsonValue sortFields(BsonValue value) {
        if (value instanceof BsonDocument document) {
            BsonDocument sorted = new BsonDocument();
            new TreeMap<>(document).forEach((name, field) -> sorted.put(name, sortFields(field)));
            return sorted;
        }
        return value instanceof BsonArray array
                ? new BsonArray(array.stream().map(Outcome::sortFields).toList())
                : value;
    }

    /** Describes this outcome, leaving out the documents that the other one has too. */
    String describe(Outcome other) {
        List<String> extra =
                new ArrayList<>(documents.stream().map(BsonDocument::toString).toList());
        other.documents.forEach(document -> extra.remove(document.toString()));
        return replies + " with " + extra;
    }
}
