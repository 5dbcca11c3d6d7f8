package io.ostraka.node.command.mirror;

import io.ostraka.core.error.ErrorCode;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The parameter {@code mirrorReads}.
 *
 * @param isDefault whether no {@code samplingRate} was given, so that a cold secondary may get more
 */
@NullMarked
public record MirrorSettings(double samplingRate, int maxTimeMillis, boolean isDefault) {
    static final MirrorSettings DEFAULT = new MirrorSettings(0.01, 1_000, true);

    private static final double COLD_RATE = 0.25;

    /** Fields that are not given take their defaults, as in MongoDB. */
    static MirrorSettings parse(BsonValue value) {
        if (!(value instanceof BsonDocument document)) {
            throw ErrorCode.location(10065, "invalid parameter: expected an object (mirrorReads)");
        }
        document.forEach((name, field) -> {
            if (!name.equals("samplingRate") && !name.equals("maxTimeMS")) {
                throw ErrorCode.IDL_UNKNOWN_FIELD.because("BSON field 'mirrorReads.%s' is an unknown field.", name);
            }
            if (!field.isNumber()) {
                throw ErrorCode.TYPE_MISMATCH.because("BSON field 'mirrorReads.%s' must be a number", name);
            }
        });
        double rate = document.getNumber("samplingRate", new BsonDouble(DEFAULT.samplingRate))
                .doubleValue();
        long millis = document.getNumber("maxTimeMS", new BsonInt32(DEFAULT.maxTimeMillis))
                .longValue();
        if (!(rate >= 0 && rate <= 1) || millis <= 0) {
            throw ErrorCode.BAD_VALUE.because("mirrorReads needs a samplingRate from 0 to 1, and a positive maxTimeMS");
        }
        return new MirrorSettings(
                rate, Math.clamp(millis, 1, Integer.MAX_VALUE), !document.containsKey("samplingRate"));
    }

    double rate(boolean cold) {
        return cold && isDefault ? COLD_RATE : samplingRate;
    }

    BsonDocument toBson() {
        return new BsonDocument("samplingRate", new BsonDouble(samplingRate))
                .append("maxTimeMS", new BsonInt32(maxTimeMillis));
    }
}
