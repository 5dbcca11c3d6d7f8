package io.ostraka.wire.replicaset;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Limits metadata requests to the config servers, because other operations may be waiting for the same reply. */
@NullMarked
public final class ConfigRequests {

    private ConfigRequests() {}

    /** Runs a request, and fails with ConfigServerUnreachable if it times out before the operation does. */
    public static <T> T withTimeout(Operation operation, Function<Deadline, T> request) {
        operation.checkAlive();
        Deadline deadline = operation.deadline().atMost(Timeouts.CONFIG_SERVERS.millis());
        try {
            return request.apply(deadline);
        } catch (CommandException error) {
            operation.checkAlive();
            if (error.code() == ErrorCode.MAX_TIME_MS_EXPIRED && !deadline.equals(operation.deadline())) {
                throw ErrorCode.CONFIG_SERVER_UNREACHABLE.because(
                        "The config servers did not reply within %d seconds. Check that a majority of them is running.",
                        Timeouts.CONFIG_SERVERS.seconds());
            }
            throw error;
        }
    }
}
