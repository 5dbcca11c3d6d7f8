package io.ostraka.core.operation;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs one slow call at a time for each key. Callers that arrive during a call share the next one, so they wait for
 * two round trips however many they are, and never get a result that was read before they arrived. Thread-safe.
 */
@NullMarked
public final class SharedCall<K, V> {
    private static final long TIMEOUT_SECONDS = 60;

    private final Map<K, CompletableFuture<Optional<V>>> running = new ConcurrentHashMap<>();

    /** Returns the result of a call. Throws ExceededTimeLimit after waiting a minute for other callers. */
    public V run(K key, Operation operation, Supplier<V> call) {
        return run(
                key,
                operation,
                TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS),
                () -> ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "Timed out after %d seconds waiting for a concurrent request to another server. Retry the operation.",
                        TIMEOUT_SECONDS),
                call);
    }

    /** Returns the result of a call. An error is not shared, because its caller's deadline or kill may have caused it. */
    public V run(K key, Operation operation, long timeoutNanos, Supplier<CommandException> timeout, Supplier<V> call) {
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
        try {
            result = Optional.of(call.get());
            return result.get();
        } finally {
            running.remove(key);
            own.complete(result);
        }
    }
}
