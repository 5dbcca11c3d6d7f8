package io.ostraka.core.operation;

import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The state of one client connection, shared by all its requests. Thread-safe. */
@NullMarked
public final class Connection {
    private final Optional<InetAddress> remoteAddress;
    private final Optional<InetAddress> localAddress;
    private final Map<Class<?>, Object> attachments = new ConcurrentHashMap<>(2);
    private volatile Optional<String> certificateSubject = Optional.empty();
    private volatile boolean authenticated;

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
}
