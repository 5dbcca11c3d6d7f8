package io.ostraka.bench.compare;

import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Compares the answers of two servers. */
@NullMarked
final class Answers {
    /** The fields of a reply that both products must agree on, apart from documents. */
    private static final List<String> RESULT_FIELDS =
            List.of("n", "nModified", "nInserted", "nMatched", "nDeleted", "nUpserted", "nErrors", "value", "md5");

    private Answers() {}

    static void checkEqual(String name, Object one, Object other) {
        if (!one.equals(other)) {
            throw new IllegalStateException("The answers to '" + name + "' differ: " + one + " and " + other);
        }
    }

    /** Returns the documents or values that a reply contains. */
    static List<BsonValue> results(BsonDocument reply) {
        BsonDocument holder = reply.get("cursor") instanceof BsonDocument cursor ? cursor : reply;
        return Stream.of("firstBatch", "nextBatch", "values", "results")
                .map(holder::get)
                .filter(BsonArray.class::isInstance)
                .findFirst()
                .map(array -> array.asArray().getValues())
                .orElse(List.of());
    }

    /** Returns the number of results and a checksum, which depends neither on batch sizes nor on the types of numbers. */
    static String digest(List<RawBsonDocument> replies, Set<Case.Flag> flags) {
        long count = 0;
        long sum = 0;
        for (RawBsonDocument reply : replies) {
            for (BsonValue result : results(reply)) {
                count++;
                sum = (flags.contains(Case.Flag.ORDERED) ? 31 * sum : sum) + hash(result);
            }
            for (String field : RESULT_FIELDS) {
                sum += reply.containsKey(field) ? hash(reply.get(field)) : 0;
            }
        }
        return flags.contains(Case.Flag.UNCHECKED)
                ? ""
                : count + " results" + (flags.contains(Case.Flag.COUNTED) ? "" : " with checksum " + sum);
    }

    private static long hash(BsonValue value) {
        long hash = switch (value) {
            case BsonDocument document ->
                document.entrySet().stream()
                        .mapToLong(field -> field.getKey().hashCode() * (hash(field.getValue()) | 1))
                        .sum();
            case BsonArray array -> array.stream().mapToLong(Answers::hash).reduce(1, (sum, next) -> 31 * sum + next);
            // The last digits of a fraction depend on the order of a sum.
            case BsonNumber number ->
                number.doubleValue() % 1 == 0 ? number.longValue() : Float.hashCode((float) number.doubleValue());
            default -> value.hashCode();
        };
        return new SplittableRandom(hash).nextLong();
    }
}
