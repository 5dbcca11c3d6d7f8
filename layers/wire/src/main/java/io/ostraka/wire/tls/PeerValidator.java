package io.ostraka.wire.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.NullMarked;

/** Validates a peer's chain against the CA file and the CRL file. The JDK adds the host name and algorithm checks. */
@NullMarked
final class PeerValidator implements X509TrustManager {
    private final X509TrustManager authorities;
    private final Optional<RevocationLists> revocationLists;
    private final boolean allowInvalid;
    private final List<X509Certificate> trusted;

    /** The trusted authorities that have issued this process's certificate or a peer's, directly or not. */
    private final Set<X500Principal> inUse = ConcurrentHashMap.newKeySet();

    PeerValidator(Optional<Path> caFile, TlsSettings settings) throws IOException, GeneralSecurityException {
        allowInvalid = settings.allowInvalidCertificates();
        KeyStore anchors = null;
        if (caFile.isPresent()) {
            anchors = KeyStore.getInstance("PKCS12");
            anchors.load(null, null);
            for (X509Certificate authority : new PemFile(caFile.get()).certificates()) {
                anchors.setCertificateEntry("ca" + anchors.size(), authority);
            }
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(anchors);
        authorities = (X509TrustManager) factory.getTrustManagers()[0];
        trusted = List.of(authorities.getAcceptedIssuers());
        if (trusted.size() == 1) {
            inUse.add(trusted.getFirst().getSubjectX500Principal());
        }
        revocationLists = settings.crlFile().isPresent()
                ? Optional.of(new RevocationLists(settings.crlFile().get(), List.of(authorities.getAcceptedIssuers())))
                : Optional.empty();
        if (revocationLists.isPresent() && caFile.isPresent()) {
            revocationLists.get().checkNotRevoked(authorities.getAcceptedIssuers());
        }
    }

    /** Validates a client's chain even if invalid certificates may connect. */
    void validateClient(X509Certificate[] chain) throws CertificateException {
        authorities.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        checkNotRevoked(chain);
        markIssuersInUse(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        if (!allowInvalid) {
            validateClient(chain);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        if (!allowInvalid) {
            authorities.checkServerTrusted(chain, authType);
            checkNotRevoked(chain);
            markIssuersInUse(chain);
        }
    }

    void markIssuersInUse(X509Certificate... chain) {
        for (X509Certificate certificate : chain) {
            for (X509Certificate authority : trusted) {
                if (authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
                        && inUse.add(authority.getSubjectX500Principal())) {
                    markIssuersInUse(authority);
                }
            }
        }
    }

    /** Returns when each authority in use and each revocation list expires. A renewed one replaces the old one of its name. */
    Stream<Expiry> expiries() {
        Stream<Expiry> ofAuthorities = inUse.stream()
                .flatMap(name -> trusted.stream()
                        .filter(authority -> authority.getSubjectX500Principal().equals(name))
                        .map(Expiry::of)
                        .max(Expiry.ORDER)
                        .stream());
        return Stream.concat(ofAuthorities, revocationLists.stream().flatMap(RevocationLists::expiries));
    }

    /** Names no issuers, so that a client sends its certificate even if it lacks the intermediate ones. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    private void checkNotRevoked(X509Certificate[] chain) throws CertificateException {
        if (revocationLists.isPresent()) {
            revocationLists.get().check(chain);
        }
    }
}
