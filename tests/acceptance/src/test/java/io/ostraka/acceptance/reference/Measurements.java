package io.ostraka.acceptance.reference;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonJavaScript;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.bson.types.ObjectId;

/** Generates time series whose values drift, repeat, jump and go missing, so that MongoDB uses all its encodings. */
final class Measurements {
    static final long START_MILLIS = 1_704_067_200_000L;
    private static final int KINDS = 20;

    private Measurements() {}

    /** Returns one series. Its number determines the type of its values. */
    static List<BsonDocument> series(Draw random, int number) {
        int size = random.pick(List.of(3, 40, 300, 700));
        int changePercent = random.pick(List.of(0, 1, 30, 100, 100));
        int missingPercent = random.pick(List.of(0, 0, 0, 20, 99));
        int stepBits = random.pick(List.of(1, 2, 4, 7, 12, 20, 45, 64));
        int shift = random.pick(List.of(0, 0, 0, 5, 12, 32));
        boolean shuffled = random.percent(20);
        long level = random.below(1_000);
        List<BsonDocument> series = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            if (random.percent(changePercent)) {
                level += (random.anyLong() >> (Long.SIZE - stepBits)) << shift;
            }
            BsonDocument measurement = new BsonDocument("_id", new BsonInt32(number * 1_000 + i))
                    .append(
                            "t",
                            new BsonDateTime(START_MILLIS + (shuffled && i > 0 ? random.below(700_000) : i * 1_000L)))
                    .append("m", Draw.document("{s: %s, a: 'site'}", number));
            if (!random.percent(missingPercent)) {
                measurement.put("v", value(random, number % KINDS, level));
            }
            series.add(measurement);
        }
        return series;
    }

    private static BsonValue value(Draw random, int kind, long level) {
        return switch (kind) {
            case 0 -> new BsonInt32((int) level);
            case 1 -> new BsonInt64(level);
            case 2 -> new BsonDouble(level / Math.pow(10, random.pick(List.of(0, 0, 1, 2, 4, 8))));
            case 3 -> new BsonDouble(level / 100.0);
            case 4 -> new BsonDouble(level / 3.0);
            case 5 -> new BsonDecimal128(new Decimal128(BigDecimal.valueOf(level, 2)));
            case 6 ->
                new BsonString(
                        level % 17 == 0
                                ? random.pick("", "\0a", "é", "more than sixteen bytes")
                                : Long.toString(level, 36));
            case 7 -> new BsonString(level % 1_000 + " long suffix");
            case 8 ->
                new BsonBinary(ByteBuffer.allocate(16)
                        .putLong(7)
                        .putLong(Long.reverseBytes(level))
                        .array());
            case 9 ->
                new BsonObjectId(new ObjectId(ByteBuffer.allocate(12)
                        .putInt((int) (level >> 8))
                        .putLong(level & 0xFFFFFF)
                        .array()));
            case 10 -> new BsonDateTime(level >> 16);
            case 11 -> new BsonTimestamp(level | 1);
            case 12 -> BsonBoolean.valueOf(level % 2 == 0);
            case 13 -> new BsonJavaScript("f" + level);
            case 14 -> value(random, random.below(6), level);
            case 15 ->
                new BsonDocument("x", value(random, 3, level))
                        .append("y", value(random, 10, level))
                        .append("z", value(random, 16, level));
            case 16 -> new BsonArray(random.list(0, 3, () -> value(random, 1, level)));
            case 17 ->
                Draw.document(
                        "{%s %s %s %s}",
                        random.maybe(80, "a: " + level + ","),
                        random.maybe(90, "e: {},"),
                        random.maybe(50, "n: null, r: /a/i,"),
                        random.maybe(70, "o: {p: [" + random.maybe(80, "{q: MinKey}") + "]}"));
            case 18 -> Draw.document("{v: %s}", Documents.number(random)).get("v");
            // MongoDB's validate objects to an MD5 value that is not 16 bytes long.
            default ->
                Draw.document("{v: %s}", Documents.value(random, 2).replace("BinData(5", "BinData(0"))
                        .get("v");
        };
    }
}
