package io.ostraka.router.watch;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.Set;

/** Errors after which a stream can be opened again where it was. */
final class ResumableErrors {
    private static final Set<ErrorCode> CODES = Set.of(
            ErrorCode.CURSOR_NOT_FOUND,
            ErrorCode.CURSOR_KILLED,
            ErrorCode.HOST_UNREACHABLE,
            ErrorCode.CONFIG_SERVER_UNREACHABLE,
            ErrorCode.NETWORK_TIMEOUT,
            ErrorCode.EXCEEDED_TIME_LIMIT,
            ErrorCode.MAX_TIME_MS_EXPIRED,
            ErrorCode.FAILED_TO_SATISFY_READ_PREFERENCE);

    private ResumableErrors() {}

    static boolean isResumable(CommandException error) {
        return CODES.contains(error.code())
                || error.code().kind() == ErrorCode.Kind.FAILOVER
                || error.code().kind() == ErrorCode.Kind.ROUTING;
    }
}
