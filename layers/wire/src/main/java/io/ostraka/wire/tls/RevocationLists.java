package io.ostraka.wire.tls;

import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.NullMarked;

/**
 * The lists of a CRL file. As in MongoDB, a peer is rejected unless its issuer has signed a list that is still valid.
 * The JDK's revocation checker is not used because it also downloads lists from the addresses in a certificate.
 */
@NullMarked
final class RevocationLists {
    private final Path file;
    private final List<X509CRL> lists;
    private final List<X509Certificate> authorities;

    /** Reads the file. Fails if it has lists in the name of an authority, but none that this authority has signed. */
    RevocationLists(Path file, List<X509Certificate> authorities) throws IOException, GeneralSecurityException {
        this.file = file;
        this.authorities = authorities;
        lists = new PemFile(file).revocationLists();
        for (X509Certificate authority : authorities) {
            X500Principal name = authority.getSubjectX500Principal();
            if (!namedAfter(name).isEmpty() && signedBy(name, authorities).isEmpty()) {
                throw new CRLException("the revocation list of " + name + " in " + file + " has an invalid signature");
            }
        }
    }

    /** Checks a chain that the authorities have validated. */
    void check(X509Certificate[] chain) throws CertificateException {
        checkNotRevoked(chain);
        X500Principal issuer = chain[0].getIssuerX500Principal();
        // A peer can append any certificate to its chain, so only a key that signed its own certificate counts.
        List<X509CRL> signed = signedBy(
                issuer,
                Stream.concat(authorities.stream(), Stream.of(chain))
                        .filter(candidate -> hasIssued(candidate, chain[0]))
                        .toList());
        if (signed.isEmpty()) {
            throw new CertificateException(file + " has no revocation list signed by " + issuer);
        }
        if (signed.stream().noneMatch(RevocationLists::isCurrent)) {
            throw new CertificateException(
                    "the revocation list of " + issuer + " in " + file + " is expired or not yet valid");
        }
    }

    void checkNotRevoked(X509Certificate... certificates) throws CertificateException {
        for (X509Certificate certificate : certificates) {
            if (lists.stream().anyMatch(list -> list.isRevoked(certificate))) {
                throw new CertificateException(
                        "the certificate of " + certificate.getSubjectX500Principal() + " is revoked");
            }
        }
    }

    /** Returns when the latest list of each issuer expires. */
    Stream<Expiry> expiries() {
        return lists.stream()
                .map(X509CRL::getIssuerX500Principal)
                .distinct()
                .filter(issuer -> namedAfter(issuer).stream().allMatch(list -> list.getNextUpdate() != null))
                .flatMap(issuer -> namedAfter(issuer).stream()
                        .map(list -> new Expiry(list.getNextUpdate().toInstant(), "the revocation list of " + issuer))
                        .max(Expiry.ORDER)
                        .stream());
    }

    private List<X509CRL> namedAfter(X500Principal issuer) {
        return lists.stream()
                .filter(list -> list.getIssuerX500Principal().equals(issuer))
                .toList();
    }

    private List<X509CRL> signedBy(X500Principal issuer, List<X509Certificate> signers) {
        return namedAfter(issuer).stream()
                .filter(list -> signers.stream().anyMatch(signer -> hasSigned(signer, list)))
                .toList();
    }

    private static boolean isCurrent(X509CRL list) {
        long now = Clock.SYSTEM.wallMillis();
        return list.getThisUpdate().toInstant().toEpochMilli() <= now
                && (list.getNextUpdate() == null
                        || now <= list.getNextUpdate().toInstant().toEpochMilli());
    }

    private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
        if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherKey) {
            return false;
        }
    }

    private static boolean hasSigned(X509Certificate signer, X509CRL list) {
        if (!signer.getSubjectX500Principal().equals(list.getIssuerX500Principal())) {
            return false;
        }
        try {
            list.verify(signer.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherKey) {
            return false;
        }
    }
}
