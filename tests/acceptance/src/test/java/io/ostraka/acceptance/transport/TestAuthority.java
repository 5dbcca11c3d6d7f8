package io.ostraka.acceptance.transport;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.Date;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A certificate authority that writes PEM files for a test. */
public final class TestAuthority {
    public static final String MEMBER = "CN=member,OU=servers,O=Test";
    static final String APPLICATION = "CN=application,OU=clients,O=Test";
    private static final Date FROM = Date.from(Instant.parse("2020-01-01T00:00:00Z"));
    private static final Date UNTIL = Date.from(Instant.parse("2120-01-01T00:00:00Z"));

    public record Issued(Path file, X509CertificateHolder certificate, PrivateKey key) {}

    private final Path directory;
    private final X500Principal name;
    private final KeyPair keys = generate("EC");
    private final X509CertificateHolder certificate;
    private final Path file;
    private long serial;

    public TestAuthority(Path directory) throws Exception {
        this(directory, "CN=Test CA", null);
    }

    /** Creates an intermediate authority, or a root if the parent is null. */
    TestAuthority(Path directory, String subject, TestAuthority parent) throws Exception {
        this(directory, subject, parent, UNTIL);
    }

    TestAuthority(Path directory, String subject, TestAuthority parent, Date until) throws Exception {
        this.directory = directory;
        name = new X500Principal(subject);
        TestAuthority issuer = parent == null ? this : parent;
        certificate = issuer.builder(name, keys, until)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                .build(issuer.signer());
        file = write(certificate);
    }

    /** Issues a certificate in a file that also holds this authority's own. */
    Issued issueWithChain(String subject) throws Exception {
        Issued issued = issue(subject);
        return new Issued(
                write(issued.certificate(), certificate, new JcaPKCS8Generator(issued.key(), null)),
                issued.certificate(),
                issued.key());
    }

    public Path file() {
        return file;
    }

    public Issued issue(String subject) throws Exception {
        return issue(subject, "127.0.0.1", "EC", UNTIL);
    }

    public Issued issue(String subject, String address, String algorithm) throws Exception {
        return issue(subject, address, algorithm, UNTIL);
    }

    private Issued issue(String subject, String address, String algorithm, Date until) throws Exception {
        KeyPair pair = generate(algorithm);
        X509CertificateHolder certificate = builder(new X500Principal(subject), pair, until)
                .addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(new GeneralName(GeneralName.iPAddress, address)))
                .build(signer());
        return new Issued(
                write(certificate, new JcaPKCS8Generator(pair.getPrivate(), null)), certificate, pair.getPrivate());
    }

    Issued issueExpired() throws Exception {
        return issue(MEMBER, "127.0.0.1", "EC", FROM);
    }

    Path revoke(Issued issued) throws Exception {
        return write(new JcaX509v2CRLBuilder(name, FROM)
                .addCRLEntry(issued.certificate().getSerialNumber(), FROM, 0)
                .build(signer()));
    }

    Path expiredRevocationList() throws Exception {
        return write(new JcaX509v2CRLBuilder(name, FROM).setNextUpdate(FROM).build(signer()));
    }

    /** Returns the flags of a process that trusts this authority and presents a certificate. */
    public String flags(String mode, Path certificate) {
        return " --tlsMode " + mode + " --tlsCAFile " + file + " --tlsCertificateKeyFile " + certificate;
    }

    /** Returns a context for the Java driver that presents a certificate, or none for null. */
    public SSLContext context(Issued issued) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        try (InputStream in = Files.newInputStream(file)) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        if (issued != null) {
            store.setKeyEntry("own", issued.key(), new char[0], new Certificate[] {
                new JcaX509CertificateConverter().getCertificate(issued.certificate())
            });
        }
        KeyManagerFactory own = KeyManagerFactory.getInstance("SunX509");
        own.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    Path write(Object... entries) throws IOException {
        Path pem = Files.createTempFile(directory, "tls", ".pem");
        try (JcaPEMWriter writer = new JcaPEMWriter(Files.newBufferedWriter(pem))) {
            for (Object entry : entries) {
                writer.writeObject(entry);
            }
        }
        return pem;
    }

    private JcaX509v3CertificateBuilder builder(X500Principal subject, KeyPair pair, Date until) {
        return new JcaX509v3CertificateBuilder(
                name, BigInteger.valueOf(++serial), FROM, until, subject, pair.getPublic());
    }

    private ContentSigner signer() throws Exception {
        return new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
    }

    private static KeyPair generate(String algorithm) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(algorithm.equals("EC") ? 256 : 2048);
        return generator.generateKeyPair();
    }
}
