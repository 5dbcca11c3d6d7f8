package io.ostraka.bench.cluster;

import io.ostraka.core.check.Check;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.NullMarked;

/** One self-signed loopback certificate for every process of a benchmark. Needs {@code openssl}. */
@NullMarked
public record LoopbackCertificate(Path file) {
    /** Creates the certificate, and makes this JVM's clients trust it. */
    public static LoopbackCertificate createAndTrust(Path directory) throws IOException {
        Path file = directory.resolve("server.pem");
        Path certificate = directory.resolve("ca.pem");
        Process openssl = new ProcessBuilder(
                        "openssl",
                        "req",
                        "-x509",
                        "-newkey",
                        "rsa:2048",
                        "-nodes",
                        "-days",
                        "365",
                        "-subj",
                        "/O=Bench/CN=127.0.0.1",
                        "-addext",
                        "subjectAltName=IP:127.0.0.1",
                        "-keyout",
                        file.toString(),
                        "-out",
                        certificate.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        Check.that(openssl.onExit().join().exitValue() == 0, "openssl creates a certificate");
        Files.write(file, Files.readAllBytes(certificate), StandardOpenOption.APPEND);
        try (InputStream in = Files.newInputStream(certificate)) {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            trusted.setCertificateEntry(
                    "bench", CertificateFactory.getInstance("X.509").generateCertificate(in));
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            SSLContext.setDefault(context);
        } catch (GeneralSecurityException e) {
            throw new IOException("Cannot trust " + certificate, e);
        }
        return new LoopbackCertificate(file);
    }

    public String authority() {
        return file.resolveSibling("ca.pem").toString();
    }

    public List<String> serverOptions() {
        return List.of(
                "--tlsMode",
                "requireTLS",
                "--tlsCertificateKeyFile",
                file.toString(),
                "--tlsCAFile",
                authority(),
                "--tlsAllowConnectionsWithoutCertificates");
    }
}
