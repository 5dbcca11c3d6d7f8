package io.ostraka.query.expression;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.timeseries.BucketCodec;
import io.ostraka.query.timeseries.TimeSeries;
import java.util.List;
import org.bson.BsonInvalidOperationException;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The expression behind {@code system.buckets} views. It takes a measurement and the {@code timeseries} option. */
@NullMarked
final class BucketFunctions {
    static final List<Function> ALL = List.of(Function.binary("$_internalPackBucket", BucketFunctions::pack));

    private BucketFunctions() {}

    private static BsonValue pack(BsonValue measurement, BsonValue options) {
        try {
            return BucketCodec.pack(TimeSeries.of(options.asDocument()), measurement.asDocument());
        } catch (BsonInvalidOperationException wrong) {
            throw ErrorCode.TYPE_MISMATCH.because(
                    "$_internalPackBucket requires a measurement and time series options: %s", wrong.getMessage());
        }
    }
}
