package io.ostraka.security.login;

import io.ostraka.core.operation.Operation;
import io.ostraka.security.user.AuthParameters;
import io.ostraka.security.user.QualifiedName;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Delays logins from an address that recently failed for the same user. Thread-safe. */
@NullMarked
final class LoginThrottle {
    private static final int MAX_ENTRIES = 10_000;
    private static final int MAX_FACTOR = 20;
    private static final long MAX_DELAY_MILLIS = 5_000;

    /** Holds a hash of the user name, whose length the client controls. */
    private record Source(Optional<InetAddress> address, int user) {
        Source(Operation operation, QualifiedName user) {
            this(operation.client().connection().remoteAddress(), user.hashCode());
        }
    }

    private final LinkedHashMap<Source, Integer> failures = new LinkedHashMap<>(16, 0.75f, true);
    private final AuthParameters parameters;

    LoginThrottle(AuthParameters parameters) {
        this.parameters = parameters;
    }

    /** Called before a password is checked, so that a client cannot skip the delay by disconnecting. */
    void delay(Operation operation, QualifiedName user) {
        operation.sleep(Duration.ofMillis(
                Math.min(MAX_DELAY_MILLIS, parameters.failureDelayMillis() * failures(new Source(operation, user)))));
    }

    private synchronized int failures(Source source) {
        return failures.getOrDefault(source, 0);
    }

    synchronized void failed(Operation operation, QualifiedName user) {
        failures.merge(new Source(operation, user), 1, (count, _) -> Math.min(MAX_FACTOR, count + 1));
        if (failures.size() > MAX_ENTRIES) {
            failures.pollFirstEntry();
        }
    }

    synchronized void succeeded(Operation operation, QualifiedName user) {
        failures.remove(new Source(operation, user));
    }
}
