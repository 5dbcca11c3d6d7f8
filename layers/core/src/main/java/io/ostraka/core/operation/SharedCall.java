package io.ostraka.core.operation;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs one slow call at a time for each key. Callers that arrive during a call share the next one, so they wait for
 * two round trips however many they are, and never get a result that was read before they arrived. Thread-safe.
 *
 * <p>A call whose caller times out or disconnects is repeated in the background. Otherwise callers with short deadlines
 * could never fill a cache.
 */
@NullMarked
public final class SharedCall<K, V> {
    private static final int MAX_BACKGROUND_CALLS = 1_000;
    private static final Set<ErrorCode> ABANDONED =
            Set.of(ErrorCode.MAX_TIME_MS_EXPIRED, ErrorCode.CLIENT_DISCONNECT, ErrorCode.INTERRUPTED);

    private final Map<K, CompletableFuture<Optional<V>>> running = new ConcurrentHashMap<>();

    /** Returns the result of a call. Throws ExceededTimeLimit after waiting a minute for other callers. */
    public V run(K key, Operation operation, Function<Operation, V> call) {
        return run(
                key,
                operation,
                Timeouts.PLACEMENT.nanos(),
                () -> ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "Timed out after %d seconds waiting for a concurrent request to another server. Retry the operation.",
                        Timeouts.PLACEMENT.seconds()),
                call);
    }

    /** Returns the result of a call. An error is not shared, because its caller's deadline or kill may have caused it. */
    public V run(
            K key,
            Operation operation,
            long timeoutNanos,
            Supplier<CommandException> timeout,
            Function<Operation, V> call) {
        long start = operation.deadline().clock().nanos();
        CompletableFuture<Optional<V>> own = new CompletableFuture<>();
        for (boolean first = true; ; first = false) {
            CompletableFuture<Optional<V>> other = running.putIfAbsent(key, own);
            if (other == null) {
                break;
            }
            long waited = operation.deadline().clock().nanos() - start;
            Optional<V> shared = operation.await(other, timeoutNanos - waited, timeout);
            if (!first && shared.isPresent()) {
                return shared.get();
            }
        }
        Optional<V> result = Optional.empty();
        boolean repeating = false;
        try {
            result = Optional.of(call.apply(operation));
            return result.get();
        } catch (CommandException error) {
            if (shouldRepeat(error)) {
                repeatInBackground(key, own, operation.deadline().clock(), call);
                repeating = true;
            }
            throw error;
        } finally {
            if (!repeating) {
                finish(key, own, result);
            }
        }
    }

    /** Runs a call without waiting for other callers. Only its repetition in the background is limited to one per key. */
    public V runUnshared(K key, Operation operation, Function<Operation, V> call) {
        try {
            return call.apply(operation);
        } catch (CommandException error) {
            CompletableFuture<Optional<V>> own = new CompletableFuture<>();
            if (shouldRepeat(error) && running.putIfAbsent(key, own) == null) {
                repeatInBackground(key, own, operation.deadline().clock(), call);
            }
            throw error;
        }
    }

    private boolean shouldRepeat(CommandException error) {
        return ABANDONED.contains(error.code())
                && running.size() <= MAX_BACKGROUND_CALLS
                && !Thread.currentThread().isInterrupted();
    }

    private void repeatInBackground(
            K key, CompletableFuture<Optional<V>> own, Clock clock, Function<Operation, V> call) {
        Async.start("metadata refresh", () -> {
            Optional<V> result = Optional.empty();
            try {
                Deadline deadline = Deadline.in(clock, Timeouts.PLACEMENT.millis());
                result = Optional.of(call.apply(Operation.ofProcess("refresh", "admin", deadline)));
            } catch (CommandException failed) { // The next caller tries again and reports the error.
            } finally {
                finish(key, own, result);
            }
        });
    }

    private void finish(K key, CompletableFuture<Optional<V>> own, Optional<V> result) {
        running.remove(key);
        own.complete(result);
    }
}
