package io.ostraka.acceptance.reference;

import io.ostraka.core.bson.RawBuilder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;

/**
 * One server's response to a case, with everything unspecified removed.
 *
 * @param replies one for each command, preceded by the replies of setup commands and inserts that failed
 * @param stored the contents of each collection after a case that writes
 * @param codes the codes of all errors and write errors, in order
 * @param messages the texts of those errors, which are reported but not compared
 */
record Outcome(List<BsonDocument> replies, BsonDocument stored, List<Integer> codes, List<String> messages) {
    private static final Set<String> METADATA = Set.of(
            "$clusterTime",
            "operationTime",
            "electionId",
            "opTime",
            "$configTime",
            "$topologyTime",
            "lastCommittedOpTime");
    private static final long GENERATED_ID_SECONDS = 600;

    static Outcome of(List<BsonDocument> replies, BsonDocument stored, boolean unordered) {
        Outcome outcome = new Outcome(new ArrayList<>(), stored, new ArrayList<>(), new ArrayList<>());
        for (BsonDocument reply : replies) {
            outcome.replies.add(outcome.normalize(reply, unordered));
        }
        mask(stored);
        stored.values().forEach(Outcome::sort);
        return outcome;
    }

    boolean failed() {
        return !codes.isEmpty();
    }

    private BsonDocument normalize(BsonDocument reply, boolean unordered) {
        if (reply.containsKey("errmsg")) {
            return error(reply);
        }
        mask(reply);
        if (reply.get("writeErrors") instanceof BsonArray errors) {
            errors.replaceAll(error -> error(error.asDocument()));
        }
        if (unordered) {
            sort(reply.get("documents"));
            sort(reply.get("values"));
        }
        BsonDocument sorted = new BsonDocument();
        sorted.putAll(new TreeMap<>(reply));
        METADATA.forEach(sorted::remove);
        return sorted;
    }

    private BsonDocument error(BsonDocument error) {
        codes.add(error.getNumber("code", new BsonInt32(0)).intValue());
        messages.add(error.getString("errmsg", new BsonString("")).getValue());
        error.keySet().retainAll(Set.of("index"));
        return error;
    }

    private static void sort(BsonValue value) {
        if (value instanceof BsonArray array) {
            array.sort(Comparator.comparing(Outcome::bytes, Arrays::compare));
        }
    }

    private static BsonValue mask(BsonValue value) {
        switch (value) {
            case BsonDocument document -> document.replaceAll((name, field) -> mask(field));
            case BsonArray array -> array.replaceAll(Outcome::mask);
            case BsonObjectId id
            when Math.abs(id.getValue().getTimestamp() - Instant.now().getEpochSecond()) < GENERATED_ID_SECONDS -> {
                return new BsonObjectId(new ObjectId(new byte[12]));
            }
            // The sign and payload of NaN depend on the CPU.
            case BsonDouble number
            when Double.isNaN(number.getValue()) -> {
                return new BsonDouble(Double.NaN);
            }
            default -> {}
        }
        return value;
    }

    /** Compares types, field order and every bit of every value. */
    static boolean identical(BsonValue one, BsonValue other) {
        return Arrays.equals(bytes(one), bytes(other));
    }

    private static byte[] bytes(BsonValue value) {
        return new RawBuilder().put("", value).build().toByteArray();
    }
}
