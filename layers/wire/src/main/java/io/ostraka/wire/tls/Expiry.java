package io.ostraka.wire.tls;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/** The time at which a certificate or revocation list stops being valid, and its description. */
@NullMarked
public record Expiry(Instant time, String subject) {
    static final Comparator<Expiry> ORDER = Comparator.comparing(Expiry::time);

    static Expiry of(X509Certificate certificate) {
        return new Expiry(
                certificate.getNotAfter().toInstant(), "the certificate of " + certificate.getSubjectX500Principal());
    }
}
