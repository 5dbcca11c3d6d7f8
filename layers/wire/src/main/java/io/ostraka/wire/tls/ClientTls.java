package io.ostraka.wire.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.NullMarked;

/** Builds the TLS context of a command-line tool from PEM files. */
@NullMarked
public final class ClientTls {
    private ClientTls() {}

    /** Trusts the JDK's authorities if there is no CA file. */
    public static SSLContext context(
            Optional<Path> caFile, Optional<Path> certificateKeyFile, Optional<String> password)
            throws IOException, GeneralSecurityException {
        KeyStore own = emptyStore();
        char[] noPassword = new char[0];
        if (certificateKeyFile.isPresent()) {
            PemFile file = new PemFile(certificateKeyFile.get());
            own.setKeyEntry(
                    "own",
                    file.privateKey(password),
                    noPassword,
                    file.certificates().toArray(X509Certificate[]::new));
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(own, noPassword);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trustManagers(caFile), null);
        return context;
    }

    /** Trusts the authorities in a file, or the JDK's if there is none. */
    public static TrustManager[] trustManagers(Optional<Path> caFile) throws IOException, GeneralSecurityException {
        KeyStore authorities = null;
        if (caFile.isPresent()) {
            authorities = emptyStore();
            for (X509Certificate certificate : new PemFile(caFile.get()).certificates()) {
                authorities.setCertificateEntry("ca" + authorities.size(), certificate);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(authorities);
        return trust.getTrustManagers();
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }
}
