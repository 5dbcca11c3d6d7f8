package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The state of one client connection, shared by all its requests. Thread-safe. */
@NullMarked
public final class Connection {
    private static final int MAX_CACHED_LSID_BYTES = 128;

    private record Binding(User user, RawDocument sent, Optional<RawDocument> bound) {}

    private final Optional<InetAddress> remoteAddress;
    private final Optional<InetAddress> localAddress;
    private final Map<Class<?>, Object> attachments = new ConcurrentHashMap<>(2);
    private volatile Optional<String> certificateSubject = Optional.empty();
    private volatile boolean authenticated;
    private volatile boolean proxied;
    private volatile boolean greeted;
    private volatile boolean loadBalanced;
    private volatile boolean helloOk;
    private volatile String serverName = "";
    /** A race only repeats a binding. */
    private @Nullable Binding lastSession;

    /** Creates the state of a connection that has no socket. */
    public Connection() {
        this(Optional.empty(), Optional.empty());
    }

    public Connection(Optional<InetAddress> remoteAddress, Optional<InetAddress> localAddress) {
        this.remoteAddress = remoteAddress;
        this.localAddress = localAddress;
    }

    /** Returns the client's address, or empty for an in-memory connection. */
    public Optional<InetAddress> remoteAddress() {
        return remoteAddress;
    }

    /** Returns the address that the client connected to, or empty for an in-memory connection. */
    public Optional<InetAddress> localAddress() {
        return localAddress;
    }

    /** Returns the RFC 2253 subject of the client's certificate, if it was verified against the configured CA. */
    public Optional<String> certificateSubject() {
        return certificateSubject;
    }

    public void setCertificateSubject(String subject) {
        certificateSubject = Optional.of(subject);
    }

    /** Returns the host name that the client sent in its TLS handshake, or "". */
    public String serverName() {
        return serverName;
    }

    public void setServerName(String name) {
        serverName = name;
    }

    /** Whether this arrived on the load balancer port, so that the remote address is not the client's own. */
    public boolean isProxied() {
        return proxied;
    }

    public void markProxied() {
        proxied = true;
    }

    /** Whether the client's cursors and transaction end with this connection. */
    public boolean isLoadBalanced() {
        return loadBalanced;
    }

    /** Records a {@code hello}, and returns whether it starts load-balanced mode. Only a proxied connection's first can. */
    public boolean negotiateLoadBalancing(boolean requested) {
        if (greeted) {
            return false;
        }
        greeted = true;
        loadBalanced = proxied && requested;
        return loadBalanced;
    }

    /** Whether the client sent {@code helloOk}, and so understands errors that say "primary" instead of "master". */
    public boolean isHelloOk() {
        return helloOk;
    }

    public void markHelloOk() {
        helloOk = true;
    }

    public boolean isAuthenticated() {
        return authenticated;
    }

    /** Records a login or logout, which lifts or restores the limits on unauthenticated connections. */
    public void setAuthenticated(boolean authenticated) {
        this.authenticated = authenticated;
    }

    /** Returns this connection's instance of a type, and creates it on first use. */
    public <T> T attachment(Class<T> type, Supplier<T> create) {
        Object existing = attachments.get(type);
        return type.cast(existing != null ? existing : attachments.computeIfAbsent(type, _ -> create.get()));
    }

    /** Binds a session ID to a user. Drivers tend to repeat the last one. */
    @SuppressWarnings("ReferenceEquality") // Each login has its own User.
    Optional<RawDocument> session(User user, RawDocument lsid) {
        Binding last = lastSession;
        if (last != null && last.user() == user && last.sent().equals(lsid)) {
            return last.bound();
        }
        Optional<RawDocument> bound = Optional.of(user.session(lsid));
        if (lsid.size() <= MAX_CACHED_LSID_BYTES) {
            lastSession = new Binding(user, lsid.compact(), bound);
        }
        return bound;
    }
}
