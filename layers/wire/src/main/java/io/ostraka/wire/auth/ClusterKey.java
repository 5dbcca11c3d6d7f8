package io.ostraka.wire.auth;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.wire.tls.Tls;
import io.ostraka.wire.tls.TlsMode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.bson.BsonBinary;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The credentials with which the processes of a cluster authenticate each other. Thread-safe. */
@NullMarked
public final class ClusterKey {
    /** The public key of processes without access control. */
    public static final ClusterKey OPEN = of("open cluster");

    /** The current key and, during a rotation, the next one. */
    public static final int MAX_KEYS = 2;

    private static final int MIN_STRONG_LENGTH = 22; // 128 bits in base64.
    private static final String COMPARISON_LABEL = "compare";

    private final Optional<SharedSecret> unsecured;
    private final KeyRing keys;
    private final Optional<BsonBinary> salt;
    private final Optional<Tls> tls;
    private final AtomicReference<Optional<ClusterAuthMode>> mode;
    private final Introduction introduction;

    private ClusterKey(
            Optional<SharedSecret> unsecured, KeyRing keys, Optional<ClusterAuthMode> mode, Optional<Tls> tls) {
        this.unsecured = unsecured;
        this.keys = keys;
        salt = keys.current().isEmpty() ? Optional.empty() : Optional.of(new BsonBinary(SharedSecret.randomBytes()));
        var _ = keys.current().derive(salt); // Keeps the cost out of the first handshake.
        this.mode = new AtomicReference<>(mode);
        this.tls = tls;
        introduction = Introduction.NONE;
    }

    private ClusterKey(ClusterKey shared, Introduction introduction) {
        unsecured = shared.unsecured;
        keys = shared.keys;
        salt = shared.salt;
        mode = shared.mode;
        tls = shared.tls;
        this.introduction = introduction;
    }

    /** Returns these credentials for one server, which adds its introduction to each handshake. */
    public ClusterKey introducedBy(Introduction server) {
        return new ClusterKey(this, server);
    }

    public Introduction introduction() {
        return introduction;
    }

    /** Creates the key of a cluster without access control. It only keeps separate clusters apart. */
    public static ClusterKey of(String secret) {
        return new ClusterKey(
                Optional.of(new SharedSecret(secret.getBytes(StandardCharsets.UTF_8))),
                KeyRing.of(List.of()),
                Optional.empty(),
                Optional.empty());
    }

    /** Creates credentials that every peer must match. Throws BadValue if the mode lacks its keys or certificates. */
    public static ClusterKey secured(ClusterAuthMode mode, List<String> keys, Optional<Tls> tls) {
        return secured(mode, KeyRing.of(keys), tls);
    }

    /** Creates such credentials with keys that can be reloaded. */
    public static ClusterKey secured(ClusterAuthMode mode, KeyRing keys, Optional<Tls> tls) {
        if (mode != ClusterAuthMode.X509 && keys.current().isEmpty()) {
            throw BAD_VALUE.because("clusterAuthMode %s requires --keyFile.", mode);
        }
        checkCertificates(mode, tls);
        return new ClusterKey(Optional.empty(), keys, Optional.of(mode), tls);
    }

    private static void checkCertificates(ClusterAuthMode mode, Optional<Tls> tls) {
        if (mode == ClusterAuthMode.KEY_FILE) {
            return;
        }
        Tls enabled = tls.orElseThrow(() -> BAD_VALUE.because("clusterAuthMode %s requires TLS. Set --tlsMode.", mode));
        if (mode.sendsCertificate() && enabled.mode() == TlsMode.ALLOW) {
            throw BAD_VALUE.because("clusterAuthMode %s requires tlsMode preferTLS or requireTLS.", mode);
        }
        if (!enabled.isMember(enabled.memberSubject())) {
            throw BAD_VALUE.because(
                    "clusterAuthMode %s requires a certificate subject with an O, OU or DC attribute.", mode);
        }
    }

    /** Returns credentials that also work with peers that have none, for {@code --transitionToAuth}. */
    public ClusterKey inTransition() {
        return new ClusterKey(OPEN.unsecured, keys, mode(), tls);
    }

    /** Whether peers without credentials are rejected. */
    public boolean isEnforced() {
        return unsecured.isEmpty();
    }

    /** Returns the key for the handshake without credentials, or empty if that handshake is not allowed. */
    public Optional<SharedSecret> unsecured() {
        return unsecured;
    }

    /** Returns the mode, or empty if this process has no credentials. */
    public Optional<ClusterAuthMode> mode() {
        return Objects.requireNonNull(mode.get());
    }

    /** Moves from sendKeyFile to sendX509, or from there to x509. Throws BadValue for any other change. */
    public synchronized void advanceTo(ClusterAuthMode next) {
        ClusterAuthMode previous =
                next == ClusterAuthMode.X509 ? ClusterAuthMode.SEND_X509 : ClusterAuthMode.SEND_KEY_FILE;
        if (!next.sendsCertificate() || !mode().equals(Optional.of(previous))) {
            throw BAD_VALUE.because(
                    "Illegal state transition for clusterAuthMode from '%s' to '%s'",
                    mode().map(ClusterAuthMode::toString).orElse("undefined"), next);
        }
        checkCertificates(next, tls);
        mode.set(Optional.of(next));
    }

    /** The random salt with which peers derive their proofs for this process; empty without a key file. */
    public Optional<BsonBinary> salt() {
        return salt;
    }

    /** Whether a key is short enough to be guessed from a recorded handshake. */
    public static boolean isShort(String key) {
        return key.length() < MIN_STRONG_LENGTH;
    }

    public boolean hasShortKey() {
        return keys.current().hasShortKey();
    }

    public KeyRing ring() {
        return keys;
    }

    /** Returns the number of keys that authenticate a member in the current mode. */
    public int keyCount() {
        return mode().equals(Optional.of(ClusterAuthMode.X509))
                ? 0
                : keys.current().size();
    }

    /**
     * Returns a proof of each key under {@link #salt}, for another process's {@link #hasSameKeys}. A proof allows no login, but
     * guesses of a key can be tested against it, so only members may see it.
     */
    public List<BsonBinary> keyProofs() {
        return keys(salt).stream()
                .map(secret -> new BsonBinary(secret.sign(COMPARISON_LABEL)))
                .toList();
    }

    /** Whether the process with this salt and these {@link #keyProofs} has exactly the keys of this one. */
    public boolean hasSameKeys(BsonBinary theirSalt, List<? extends BsonValue> proofs) {
        List<SharedSecret> own = keys(Optional.of(theirSalt));
        for (SharedSecret secret : own) {
            byte[] expected = secret.sign(COMPARISON_LABEL);
            if (proofs.stream().noneMatch(proof -> SharedSecret.matches(expected, proof))) {
                return false;
            }
        }
        return own.size() == proofs.size();
    }

    /** Returns the keys that authenticate a member in the current mode, for the salt of a handshake. */
    public List<SharedSecret> keys(Optional<BsonBinary> agreedSalt) {
        return mode().equals(Optional.of(ClusterAuthMode.X509))
                ? List.of()
                : keys.current().derive(agreedSalt);
    }

    /** Whether a verified certificate with this subject authenticates a member in the current mode. */
    public boolean acceptsCertificate(String subject) {
        return mode().orElse(ClusterAuthMode.KEY_FILE) != ClusterAuthMode.KEY_FILE
                && tls.orElseThrow().isMember(subject);
    }

    /** Creates a signer of cluster times, if access control is enforced and there is a key. */
    public Optional<ClusterTimeSigner> timeSigner() {
        return isEnforced() && !keys.current().isEmpty() ? Optional.of(new ClusterTimeSigner()) : Optional.empty();
    }
}
