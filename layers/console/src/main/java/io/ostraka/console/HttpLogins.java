package io.ostraka.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsExchange;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Connection;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Clock;
import io.ostraka.security.user.PasswordLogin;
import io.ostraka.security.user.QualifiedName;
import io.ostraka.security.user.Scram;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Logs requests in through the ordinary login commands, so restrictions, throttling and auditing apply. A login is reused
 * for a short time, by one request at a time. Thread-safe.
 */
@NullMarked
final class HttpLogins {
    private static final long REUSE_MILLIS = 30_000;
    private static final int MAX_IDLE = 64;
    private static final int MAX_CONCURRENT_HASHES = 4;
    private static final String BASIC = "Basic ";

    private record Session(String fingerprint, LocalConnection connection, Deadline expiry) {}

    private final HttpSettings settings;
    private final Clock clock;
    private final RequestLimit hashing = new RequestLimit(MAX_CONCURRENT_HASHES);
    private final byte[] fingerprintKey = Scram.randomBytes(32);
    private final Deque<Session> idle = new ArrayDeque<>();

    HttpLogins(HttpSettings settings, Clock clock) {
        this.settings = settings;
        this.clock = clock;
    }

    /** Runs a request as its user, or throws AuthenticationFailed. Its second argument identifies the verified credentials. */
    Response asUser(
            HttpExchange exchange, Dispatcher dispatcher, BiFunction<LocalConnection, String, Response> request) {
        InetAddress remote = exchange.getRemoteAddress().getAddress();
        InetAddress local = exchange.getLocalAddress().getAddress();
        Connection state = new Connection(Optional.of(remote), Optional.of(local));
        LocalConnection fresh = new LocalConnection(
                dispatcher,
                new Client(
                        0,
                        remote.getHostAddress() + ":"
                                + exchange.getRemoteAddress().getPort(),
                        Optional.empty(),
                        User.NOBODY,
                        false,
                        state));
        if (!settings.authorization()) {
            return request.apply(fresh, "");
        }
        if (exchange instanceof HttpsExchange secure) {
            settings.tls()
                    .flatMap(tls -> tls.verifiedSubject(secure.getSSLSession(), remote))
                    .ifPresent(state::setCertificateSubject);
        }
        String header = Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Authorization"), "");
        String fingerprint = fingerprint(
                remote.getHostAddress(),
                local.getHostAddress(),
                state.certificateSubject().orElse(""),
                header);
        Session session = take(fingerprint).orElseGet(() -> {
            logIn(fresh, header);
            return new Session(fingerprint, fresh, Deadline.in(clock, REUSE_MILLIS));
        });
        try {
            return request.apply(
                    session.connection(), fingerprint(state.certificateSubject().orElse(""), header));
        } finally {
            release(session);
        }
    }

    private String fingerprint(String... parts) {
        return HexFormat.of().formatHex(Scram.SHA_256.hmac(fingerprintKey, String.join("\n", parts)));
    }

    private void logIn(LocalConnection connection, String header) {
        try {
            String[] credentials = header.regionMatches(true, 0, BASIC, 0, BASIC.length())
                    ? new String(
                                    Base64.getDecoder()
                                            .decode(header.substring(BASIC.length())
                                                    .strip()),
                                    StandardCharsets.UTF_8)
                            .split(":", 2)
                    : new String[0];
            if (credentials.length == 2 && !credentials[1].isEmpty()) {
                String[] name = credentials[0].split("/", 2);
                QualifiedName user =
                        name.length == 2 ? new QualifiedName(name[1], name[0]) : new QualifiedName(name[0], "admin");
                PasswordLogin.logIn(
                        connection::run,
                        user,
                        credentials[1],
                        hash -> hashing.runInTurn(
                                List.of(user, connection.client().connection().remoteAddress()), hash));
            } else if (header.isEmpty()
                    && connection.client().connection().certificateSubject().isPresent()) {
                var _ = connection.run(
                        "$external", new Document("authenticate", 1).append("mechanism", "MONGODB-X509"));
            } else {
                throw rejected();
            }
        } catch (IllegalArgumentException malformed) {
            throw rejected();
        } catch (CommandException error) {
            throw error.code().kind() == ErrorCode.Kind.USER ? rejected() : error;
        }
    }

    private static CommandException rejected() {
        return ErrorCode.AUTHENTICATION_FAILED.because(
                "Log in as a database user: NAME for the admin database, or DATABASE/NAME.");
    }

    private synchronized Optional<Session> take(String fingerprint) {
        idle.removeIf(session -> session.expiry().hasPassed()
                || !session.connection().client().connection().isAuthenticated());
        Optional<Session> found = idle.stream()
                .filter(session -> session.fingerprint().equals(fingerprint))
                .findFirst();
        found.ifPresent(idle::remove);
        return found;
    }

    private synchronized void release(Session session) {
        idle.addFirst(session);
        if (idle.size() > MAX_IDLE) {
            idle.removeLast();
        }
    }
}
