package io.ostraka.wire.tls;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_SSL_CONFIGURATION;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TLS state of a process. A new mode or new certificates apply only to new connections. Thread-safe. */
@NullMarked
public final class Tls {
    private static final Logger LOG = LoggerFactory.getLogger("NETWORK");

    private record Context(SSLContext ssl, PeerValidator validator, String subject, List<X509Certificate> chain) {}

    private record Contexts(Context incoming, Context outgoing) {}

    private final TlsSettings settings;
    private volatile TlsMode mode;
    private volatile Contexts contexts;

    /** The contents of the files when they were last loaded, or a little earlier. */
    private List<String> loadedFiles;

    private volatile Optional<String> reloadFailure = Optional.empty();

    /** Reads the files. Throws InvalidSSLConfiguration if one is unusable. */
    public Tls(TlsSettings settings) {
        this.settings = settings;
        mode = settings.mode();
        loadedFiles = readFiles();
        contexts = load(settings);
    }

    /** Reads the files again. If one is unusable, throws InvalidSSLConfiguration and keeps the current certificates. */
    public synchronized void rotateCertificates(String message) {
        use(readFiles(), load(settings), message);
    }

    private void use(List<String> files, Contexts loaded, String message) {
        contexts = loaded;
        loadedFiles = files;
        reloadFailure = Optional.empty();
        LogEvent.log(LOG.atInfo(), 20_000_252, "Certificate rotation completed: {message}", message);
    }

    /**
     * Loads the files if any has changed. If they are unusable, it keeps the current certificates and tries again at the next call.
     * All members get a renewed certificate at once, so one with which they could no longer connect counts as unusable.
     *
     * @param host the name by which other members reach this process
     */
    public synchronized void reloadIfChanged(String host) {
        List<String> files = readFiles();
        if (files.equals(loadedFiles)) {
            reloadFailure = Optional.empty();
            return;
        }
        try {
            Contexts loaded = load(settings);
            // The new files must pass the strictest check that the current ones pass. A router's certificate may not
            // name it.
            Optional<String> failure = Stream.of(true, false)
                    .filter(checkName ->
                            connectToSelf(contexts, host, checkName).isEmpty())
                    .findFirst()
                    .flatMap(checkName -> connectToSelf(loaded, host, checkName));
            if (failure.isPresent()) {
                throw INVALID_SSL_CONFIGURATION.because(
                        "Members could not connect to %s with the new TLS certificates: %s. To load them anyway, run rotateCertificates.",
                        host, failure.get());
            }
            use(files, loaded, "the files have changed");
        } catch (CommandException e) {
            String reason = e.getMessage() + " The previous certificates stay in use.";
            if (!reloadFailure.equals(Optional.of(reason))) {
                LogEvent.log(LOG.atWarn(), 20_008_210, "{reason}", reason);
            }
            reloadFailure = Optional.of(reason);
        }
    }

    private Optional<String> connectToSelf(Contexts candidate, String host, boolean checkName) {
        SSLEngine client = candidate.outgoing().ssl().createSSLEngine(host, 0);
        if (checkName) {
            client.setSSLParameters(forClient(client.getSSLParameters()));
        }
        SSLEngine server = candidate.incoming().ssl().createSSLEngine();
        server.setSSLParameters(forServer(server.getSSLParameters()));
        return TrialHandshake.failure(client, server);
    }

    /** Compares contents, because replacing a file or a link can leave its time and size unchanged. */
    private List<String> readFiles() {
        return Stream.concat(
                        Stream.of(settings.incoming(), settings.outgoing())
                                .flatMap(endpoint -> Stream.concat(
                                        Stream.of(endpoint.certificateKeyFile()), endpoint.caFile().stream())),
                        settings.crlFile().stream())
                .distinct()
                .map(Tls::digest)
                .toList();
    }

    private static String digest(Path file) {
        try (InputStream in = Files.newInputStream(file);
                DigestInputStream digesting = new DigestInputStream(in, MessageDigest.getInstance("SHA-256"))) {
            digesting.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(digesting.getMessageDigest().digest());
        } catch (IOException | GeneralSecurityException unreadable) {
            return ""; // Loading reports the reason.
        }
    }

    /** Returns why the changed files are not in use. */
    public Optional<String> reloadFailure() {
        return reloadFailure;
    }

    /** Returns the first to expire among this process's certificate chains, the authorities in use and the revocation lists. */
    public Expiry expiry() {
        Contexts current = contexts;
        return Stream.of(current.incoming(), current.outgoing())
                .flatMap(context -> Stream.concat(
                        context.chain().stream().map(Expiry::of),
                        context.validator().expiries()))
                .min(Expiry.ORDER)
                .orElseThrow();
    }

    private static Contexts load(TlsSettings settings) {
        try {
            Context incoming = load(settings, settings.incoming());
            return new Contexts(
                    incoming,
                    settings.outgoing().equals(settings.incoming()) ? incoming : load(settings, settings.outgoing()));
        } catch (IOException | GeneralSecurityException e) {
            throw INVALID_SSL_CONFIGURATION.because(
                    "Cannot load the TLS certificates: %s.", String.valueOf(e.getMessage()));
        }
    }

    private static Context load(TlsSettings settings, TlsSettings.Endpoint endpoint)
            throws IOException, GeneralSecurityException {
        PemFile file = new PemFile(endpoint.certificateKeyFile());
        X509Certificate[] chain = file.certificates().toArray(X509Certificate[]::new);
        try {
            chain[0].checkValidity();
        } catch (CertificateException e) {
            throw new CertificateException("the certificate in " + endpoint + " is expired or not yet valid", e);
        }
        // The store stays in memory. Unlike PKCS12, JKS accepts intermediate certificates in any order.
        KeyStore store = KeyStore.getInstance("JKS");
        char[] noPassword = new char[0];
        store.load(null, null);
        store.setKeyEntry("own", file.privateKey(endpoint.password()), noPassword, chain);
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, noPassword);
        PeerValidator validator = new PeerValidator(endpoint.caFile(), settings);
        SSLContext ssl = SSLContext.getInstance("TLS");
        ssl.init(keys.getKeyManagers(), new TrustManager[] {validator}, null);
        validator.markIssuersInUse(chain);
        return new Context(ssl, validator, SubjectName.of(chain[0]), List.of(chain));
    }

    public TlsMode mode() {
        return mode;
    }

    /** Moves to the next stricter mode. Throws BadValue for any other change. */
    public synchronized void advanceTo(TlsMode next) {
        if (next != (mode == TlsMode.ALLOW ? TlsMode.PREFER : TlsMode.REQUIRE)) {
            throw BAD_VALUE.because(
                    "Illegal state transition for tlsMode, attempt to change from %s to %s", mode, next);
        }
        mode = next;
    }

    /** Runs the server's handshake on a socket from which {@code consumed} has already been read. */
    public SSLSocket accept(Socket socket, byte[] consumed) throws IOException {
        try (HandshakeTurn turn = new HandshakeTurn(consumed, socket.getInputStream())) {
            SSLSocket secured =
                    (SSLSocket) contexts.incoming().ssl().getSocketFactory().createSocket(socket, turn, true);
            return handshake(secured, forServer(secured.getSSLParameters()));
        }
    }

    /** Returns the context with the current certificates for accepted connections. */
    public SSLContext serverContext() {
        return contexts.incoming().ssl();
    }

    /** Applies the protocols and the client certificate policy. */
    public SSLParameters forServer(SSLParameters parameters) {
        parameters.setProtocols(settings.protocols().toArray(String[]::new));
        if (settings.allowConnectionsWithoutCertificates()) {
            parameters.setWantClientAuth(true);
        } else {
            parameters.setNeedClientAuth(true);
        }
        return parameters;
    }

    /** Runs the client's handshake, and checks that the peer's certificate names {@code host}. */
    public SSLSocket connect(Socket socket, String host) throws IOException {
        SSLSocket secured = (SSLSocket)
                contexts.outgoing().ssl().getSocketFactory().createSocket(socket, host, socket.getPort(), true);
        return handshake(secured, forClient(secured.getSSLParameters()));
    }

    private SSLParameters forClient(SSLParameters parameters) {
        if (!settings.allowInvalidHostnames() && !settings.allowInvalidCertificates()) {
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
        }
        return parameters;
    }

    private SSLSocket handshake(SSLSocket socket, SSLParameters parameters) throws IOException {
        parameters.setProtocols(settings.protocols().toArray(String[]::new));
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    /** Returns the RFC 2253 subject of an accepted client, if the CA file validates its certificate. */
    public Optional<String> verifiedSubject(SSLSocket socket) {
        return verifiedSubject(socket.getSession(), socket.getInetAddress());
    }

    public Optional<String> verifiedSubject(SSLSession session, InetAddress remote) {
        if (settings.incoming().caFile().isEmpty()) {
            return Optional.empty();
        }
        try {
            X509Certificate[] chain = Arrays.stream(session.getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toArray(X509Certificate[]::new);
            // The handshake does not validate a resumed session, or anything under allowInvalidCertificates.
            contexts.incoming().validator().validateClient(chain);
            return Optional.of(SubjectName.of(chain[0]));
        } catch (SSLPeerUnverifiedException noCertificate) {
            return Optional.empty();
        } catch (CertificateException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_250,
                    "Ignoring the invalid certificate of {remote}: {reason}",
                    remote.getHostAddress(),
                    e.getMessage());
            return Optional.empty();
        }
    }

    /** Whether an accepted client's certificate names the host that it connects from, unless host names are not checked. */
    public boolean namesPeer(SSLSocket socket) {
        try {
            return settings.allowInvalidHostnames()
                    || CertificateHosts.include(
                            (X509Certificate) socket.getSession().getPeerCertificates()[0], socket.getInetAddress());
        } catch (SSLPeerUnverifiedException noCertificate) {
            return false;
        }
    }

    /** Returns the subject that this process presents to other members. */
    public String memberSubject() {
        return contexts.outgoing().subject();
    }

    /** Whether a verified certificate with this subject is a member's. */
    public boolean isMember(String subject) {
        return MemberSubjects.isMember(subject, memberSubject(), settings.memberNames());
    }
}
