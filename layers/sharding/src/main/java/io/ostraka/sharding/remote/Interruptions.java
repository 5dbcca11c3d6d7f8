package io.ostraka.sharding.remote;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Errors of kind {@code USER} that stop a request partway without rejecting it, so that a retry can finish it. */
@NullMarked
public final class Interruptions {
    private static final Set<ErrorCode> CODES = Set.of(
            ErrorCode.MAX_TIME_MS_EXPIRED,
            ErrorCode.LOCK_TIMEOUT,
            ErrorCode.TEMPORARILY_UNAVAILABLE,
            ErrorCode.EXCEEDED_MEMORY_LIMIT,
            ErrorCode.INTERRUPTED,
            ErrorCode.FAILED_TO_SATISFY_READ_PREFERENCE,
            ErrorCode.CONFIG_SERVER_UNREACHABLE);

    private Interruptions() {}

    public static boolean includes(CommandException error) {
        return CODES.contains(error.code());
    }
}
