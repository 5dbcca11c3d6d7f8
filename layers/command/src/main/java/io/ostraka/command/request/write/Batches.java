package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.INVALID_LENGTH;

import io.ostraka.command.request.RequestLimits;
import java.util.List;

/** Validates the size of a write batch. */
final class Batches {
    private Batches() {}

    static void check(String command, String field, List<?> batch) {
        if (batch.isEmpty() || batch.size() > RequestLimits.WRITE_BATCH) {
            throw INVALID_LENGTH.because(
                    "Write batch sizes must be between 1 and %d. Got %d operations in %s.%s.",
                    RequestLimits.WRITE_BATCH, batch.size(), command, field);
        }
    }
}
