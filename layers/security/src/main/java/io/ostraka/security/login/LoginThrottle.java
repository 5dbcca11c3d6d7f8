package io.ostraka.security.login;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.security.user.QualifiedName;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Limits password guesses. After a failure, the attempts for that user from that address are delayed and take turns, so
 * parallel connections do not raise their rate. Thread-safe.
 */
@NullMarked
final class LoginThrottle {
    private static final int MAX_ENTRIES = 10_000;
    private static final int MAX_FACTOR = 20;
    private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Only existing users are recorded, so invented names cannot evict an entry. */
    private record Source(Optional<InetAddress> address, QualifiedName user) {}

    private record Failures(int count, long lastTurnNanos) {}

    private final LinkedHashMap<Source, Failures> failures = new LinkedHashMap<>(16, 0.75f, true);
    private final LongSupplier delayMillis;

    LoginThrottle(LongSupplier delayMillis) {
        this.delayMillis = delayMillis;
    }

    /**
     * Runs a password check in its turn. The wait comes first, so that a client cannot skip it by disconnecting.
     *
     * @param check throws if the password is wrong; must not block
     */
    <T> T attempt(Operation operation, QualifiedName user, Supplier<T> check) {
        Source source = new Source(operation.client().connection().remoteAddress(), user);
        Clock clock = operation.deadline().clock();
        long wait;
        synchronized (this) {
            Failures known = failures.get(source);
            if (known == null) {
                return verify(source, check, clock);
            }
            long now = clock.nanos();
            long delay = TimeUnit.MILLISECONDS.toNanos(delayMillis.getAsLong());
            wait = Math.max(Math.min(MAX_DELAY_NANOS, delay * known.count()), known.lastTurnNanos() + delay - now);
            if (wait > MAX_WAIT_NANOS) {
                throw ScramExchange.failure("too many login attempts from this address are waiting");
            }
            failures.put(source, new Failures(known.count(), now + wait));
        }
        operation.sleep(Duration.ofNanos(wait));
        return verify(source, check, clock);
    }

    private synchronized <T> T verify(Source source, Supplier<T> check, Clock clock) {
        try {
            T result = check.get();
            failures.remove(source);
            return result;
        } catch (CommandException wrong) {
            failures.merge(
                    source,
                    new Failures(1, clock.nanos()),
                    (known, _) -> new Failures(Math.min(MAX_FACTOR, known.count() + 1), known.lastTurnNanos()));
            if (failures.size() > MAX_ENTRIES) {
                failures.pollFirstEntry();
            }
            throw wrong;
        }
    }
}
