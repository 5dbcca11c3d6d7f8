package io.ostraka.acceptance.transport;

import static io.ostraka.acceptance.transport.TestAuthority.APPLICATION;
import static io.ostraka.acceptance.transport.TestAuthority.MEMBER;
import static io.ostraka.acceptance.transport.TransportServer.exchange;
import static io.ostraka.acceptance.transport.TransportServer.frame;
import static io.ostraka.acceptance.transport.TransportServer.keyFlag;
import static io.ostraka.acceptance.transport.TransportServer.load;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.wire.tls.Expiry;
import io.ostraka.wire.tls.Tls;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.bson.BsonDocument;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TlsTest {
    @TempDir
    Path directory;

    private TestAuthority authority;
    private Path certificate;
    private String member;

    @BeforeEach
    void issueCertificate() throws Exception {
        authority = new TestAuthority(directory);
        certificate = authority.issue(MEMBER).file();
        member = required(certificate);
    }

    private String required(Path file) {
        return authority.flags("requireTLS", file);
    }

    @ParameterizedTest
    @CsvSource({"allowTLS,true", "preferTLS,true", "requireTLS,false"})
    void onlyRequireTlsRejectsPlainConnections(String mode, boolean plain) throws Exception {
        try (var server = new TransportServer(authority.flags(mode, certificate))) {
            assertThat(server.acceptsMember(authority.flags("allowTLS", certificate)))
                    .isEqualTo(plain);
            assertThat(server.acceptsMember(authority.flags("preferTLS", certificate)))
                    .isTrue();
        }
    }

    private static Expiry expiry(String flags) {
        return load(flags).tls().orElseThrow().expiry();
    }

    @Test
    void theExpiryCoversIntermediatesAuthoritiesInUseAndRevocationLists() throws Exception {
        Instant soon = Instant.parse("2100-01-01T00:00:00Z");
        TestAuthority early = new TestAuthority(directory, "CN=Early", null, Date.from(soon));
        TestAuthority intermediate = new TestAuthority(directory, "CN=Intermediate", authority, Date.from(soon));
        Path bundle = Files.writeString(
                directory.resolve("bundle.pem"), Files.readString(authority.file()) + Files.readString(early.file()));
        String both = " --tlsMode requireTLS --tlsCAFile " + bundle + " --tlsCertificateKeyFile ";

        assertThat(expiry(both + early.issue(MEMBER).file()))
                .isEqualTo(new Expiry(soon, "the certificate of CN=Early"));
        assertThat(expiry(required(intermediate.issueWithChain(MEMBER).file())))
                .isEqualTo(new Expiry(soon, "the certificate of CN=Intermediate"));
        assertThat(expiry(member + " --tlsCRLFile " + authority.expiredRevocationList())
                        .subject())
                .isEqualTo("the revocation list of CN=Test CA");
        try (var server = new TransportServer(both + certificate)) {
            assertThat(server.security().tls().orElseThrow().expiry().time()).isAfter(soon);
            assertThat(server.acceptsMember(both + early.issue(MEMBER).file())).isTrue();
            assertThat(server.security().tls().orElseThrow().expiry().time()).isEqualTo(soon);
        }
    }

    @Test
    void aMessageLengthThatResemblesATlsRecordIsPlain() throws Exception {
        try (var server = new TransportServer(authority.flags("allowTLS", certificate));
                Link link = server.connect("")) {
            assertThat(exchange(link, frame("ping", 0x010316 - frame("ping", 0).length)))
                    .containsKey("ok");
        }
    }

    @ParameterizedTest
    @CsvSource({"TLS1_2,TLS1_3", "TLS1_3,TLS1_2"})
    void eachProtocolCarriesLargeMessagesAfterAReadTimeout(String enabled, String disabled) throws Exception {
        try (var server = new TransportServer(member + " --tlsDisabledProtocols " + disabled);
                Link link = server.connect(member)) {
            assertThat(link.arrives(1)).isFalse();
            BsonDocument reply = exchange(link, frame("ping", 300_000));
            assertThat(reply.getDocument("request").getString("ping").getValue())
                    .hasSize(300_000);
            assertThat(reply.getString("subject").getValue()).isEqualTo(MEMBER);
            assertThat(server.acceptsMember(member + " --tlsDisabledProtocols " + enabled))
                    .isFalse();
        }
    }

    /** The expected names are the ones that MongoDB 8.0 looks up. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        EMAILADDRESS=a@b.c,CN=n,SERIALNUMBER=12,T=t,STREET=1 A St,O=T | emailAddress=a@b.c,CN=n,serialNumber=12,title=t,street=1 A St,O=T
        GIVENNAME=g,SURNAME=s,2.5.4.17=10,O=Acme\\, Inc.,DC=com   | GN=g,SN=s,postalCode=10,O=Acme\\, Inc.,DC=com
        CN=a\\=b\\#c\\;d\\+e,O=Z\u00fcrich                        | CN=a=b#c\\;d\\+e,O=Z\\C3\\BCrich
        CN=m+UID=u+OU=z,O=T                                       | UID=u+OU=z+CN=m,O=T
        CN=\\ y\\ ,O=\\#x                                         | CN=\\ y\\ ,O=\\#x
        """)
    void subjectsAreNamedAsInMongodb(String subject, String expected) throws Exception {
        String flags = required(authority.issue(subject).file()) + " --clusterAuthMode x509";
        try (var server = new TransportServer(flags);
                Link link = server.connect(flags)) {
            assertThat(exchange(link, frame("ping", 0)).getString("subject").getValue())
                    .isEqualTo(expected);
            assertThat(server.acceptsMember(flags)).isTrue();
        }
    }

    @Test
    void anApplicationWithTheMembersOrganizationIsNoMember() throws Exception {
        String x509 = " --clusterAuthMode x509";
        String first = required(authority.issue("CN=db1,OU=Platform,O=Example").file()) + x509;
        String second = required(authority.issue("CN=db2,OU=Platform,O=Example").file()) + x509;
        String application =
                required(authority.issue("CN=shop,OU=Platform,O=Example").file()) + x509;
        String foreign = required(authority.issue("CN=db2,OU=Sales,O=Example").file()) + x509;
        try (var unlisted = new TransportServer(first);
                var listed = new TransportServer(first + " --tlsClusterCommonNames other,DB*")) {
            assertThat(List.of(second, application)).noneMatch(unlisted::acceptsMember);
            assertThat(List.of(first, second)).allMatch(listed::acceptsMember);
            assertThat(List.of(application, foreign)).noneMatch(listed::acceptsMember);
        }
    }

    @Test
    void aMembersCertificateMustNameItsHost() throws Exception {
        String x509 = " --clusterAuthMode x509";
        String client = required(authority.issue(MEMBER, "192.0.2.1", "EC").file()) + x509;
        try (var server = new TransportServer(member + x509);
                var lenient = new TransportServer(member + x509 + " --tlsAllowInvalidHostnames")) {
            assertThat(server.acceptsMember(client)).isFalse();
            assertThat(lenient.acceptsMember(client)).isTrue();
        }
    }

    @Test
    void hostNamesAreChecked() throws Exception {
        try (var server = new TransportServer(
                required(authority.issue(MEMBER, "127.0.0.2", "EC").file()))) {
            assertThat(server.acceptsMember(member)).isFalse();
            assertThat(server.acceptsMember(member + " --tlsAllowInvalidHostnames"))
                    .isTrue();
        }
    }

    @Test
    void anUntrustedCertificateNeverGivesAnIdentity() throws Exception {
        TestAuthority other = new TestAuthority(directory);
        String untrusted = required(other.issue(MEMBER).file());
        try (var strict = new TransportServer(member);
                var separate = new TransportServer(member + " --tlsClusterCAFile " + other.file());
                var lenient = new TransportServer(member + " --tlsAllowInvalidCertificates");
                Link link = lenient.connect(untrusted)) {
            assertThat(strict.acceptsMember(untrusted)).isFalse();
            assertThat(strict.acceptsMember(other.flags("requireTLS", certificate)))
                    .isFalse();
            assertThat(separate.acceptsMember(untrusted)).isTrue();
            assertThat(exchange(link, frame("ping", 0)).getString("subject").getValue())
                    .isEmpty();
        }
    }

    @Test
    void clientsNeedACertificateByDefault() throws Exception {
        try (var strict = new TransportServer(member);
                var lenient = new TransportServer(member + " --tlsAllowConnectionsWithoutCertificates")) {
            assertThatThrownBy(() -> pingWithoutCertificate(strict)).isInstanceOf(IOException.class);
            assertThat(pingWithoutCertificate(lenient)).isEqualTo(MEMBER);
        }
    }

    /** Returns the server's subject. */
    private String pingWithoutCertificate(TransportServer server) throws Exception {
        try (SSLSocket socket =
                (SSLSocket) authority.context(null).getSocketFactory().createSocket("127.0.0.1", server.port())) {
            socket.getOutputStream().write(frame("ping", 0));
            socket.getInputStream().skipNBytes(FrameBounds.HEADER);
            return socket.getSession().getPeerPrincipal().getName();
        }
    }

    @Test
    void rotationAppliesToNewConnectionsAndSurvivesABadFile() throws Exception {
        TestAuthority.Issued client = authority.issue(APPLICATION);
        Path revoked = authority.revoke(authority.issue(APPLICATION));
        try (var server = new TransportServer(
                        member + " --tlsAllowConnectionsWithoutCertificates --tlsCRLFile " + revoked);
                Link open = server.connect(required(client.file()))) {
            assertThat(exchange(open, frame("ping", 0))).containsKey("ok");
            Tls tls = server.security().tls().orElseThrow();
            Files.writeString(certificate, "truncated");
            assertThatThrownBy(() -> tls.rotateCertificates("")).hasMessageContaining("contains no certificate");
            assertThat(pingWithoutCertificate(server)).isEqualTo(MEMBER);

            Files.write(
                    certificate,
                    Files.readAllBytes(authority.issue("CN=renewed").file()));
            Files.write(revoked, Files.readAllBytes(authority.revoke(client)));
            tls.rotateCertificates("");
            assertThat(pingWithoutCertificate(server)).isEqualTo("CN=renewed");
            assertThat(server.acceptsMember(required(client.file()))).isFalse();
            assertThat(exchange(open, frame("ping", 0))).containsKey("ok");
        }
    }

    @Test
    void changedFilesAreLoadedUnlessTheyAreUnusable() throws Exception {
        try (var server = new TransportServer(member + " --tlsAllowConnectionsWithoutCertificates")) {
            Tls tls = server.security().tls().orElseThrow();
            var first = tls.serverContext();
            tls.reloadIfChanged("127.0.0.1");
            assertThat(tls.serverContext()).isSameAs(first);

            Files.writeString(certificate, "truncated");
            tls.reloadIfChanged("127.0.0.1");
            assertThat(tls.reloadFailure()).get().asString().contains("contains no certificate");

            Files.write(
                    certificate,
                    Files.readAllBytes(
                            new TestAuthority(directory).issue("CN=untrusted").file()));
            tls.reloadIfChanged("127.0.0.1");
            tls.reloadIfChanged("a.name.that.no.certificate.has");
            assertThat(tls.reloadFailure()).get().asString().contains("Members could not connect");
            assertThat(pingWithoutCertificate(server)).isEqualTo(MEMBER);

            Files.write(
                    certificate,
                    Files.readAllBytes(authority.issue("CN=renewed").file()));
            tls.reloadIfChanged("127.0.0.1");
            assertThat(tls.reloadFailure()).isEmpty();
            assertThat(pingWithoutCertificate(server)).isEqualTo("CN=renewed");
        }
    }

    @Test
    void aRevocationListWithAWrongSignatureIsUnusable() throws Exception {
        TestAuthority namesake = new TestAuthority(directory);
        Path list = namesake.revoke(namesake.issue(APPLICATION));
        assertThatThrownBy(() -> load(member + " --tlsCRLFile " + list)).hasMessageContaining("invalid signature");
    }

    @Test
    void aPeerNeedsAValidRevocationListOfItsIssuer() throws Exception {
        TestAuthority intermediate = new TestAuthority(directory, "CN=Intermediate", authority);
        TestAuthority namesake = new TestAuthority(directory, "CN=Intermediate", null);
        TestAuthority.Issued client = intermediate.issueWithChain(APPLICATION);
        TestAuthority.Issued other = intermediate.issue(APPLICATION);
        assertThat(accepts(client, intermediate.revoke(other))).isTrue();
        assertThat(List.of(
                        intermediate.revoke(client),
                        intermediate.expiredRevocationList(),
                        namesake.revoke(other),
                        authority.revoke(authority.issue(APPLICATION))))
                .allSatisfy(list -> assertThat(accepts(client, list)).isFalse());
    }

    private boolean accepts(TestAuthority.Issued client, Path revocationList) throws IOException {
        try (var server = new TransportServer(member + " --tlsCRLFile " + revocationList)) {
            return server.acceptsMember(required(client.file()));
        }
    }

    @Test
    void encryptedKeysNeedTheirPassword() throws Exception {
        TestAuthority.Issued issued = authority.issue(MEMBER, "127.0.0.1", "RSA");
        Provider provider = new BouncyCastleProvider();
        char[] password = "secret".toCharArray();
        for (Object key : List.of(
                new JcaMiscPEMGenerator(
                        issued.key(),
                        new JcePEMEncryptorBuilder("AES-256-CBC")
                                .setProvider(provider)
                                .build(password)),
                new JcaPKCS8Generator(
                        issued.key(),
                        new JceOpenSSLPKCS8EncryptorBuilder(JcaPKCS8Generator.AES_256_CBC)
                                .setProvider(provider)
                                .setPassword(password)
                                .build()))) {
            String flags = "--sslMode requireSSL --sslCAFile " + authority.file() + " --sslPEMKeyFile "
                    + authority.write(key, issued.certificate());
            assertThatThrownBy(() -> load(flags)).hasMessageContaining("password is missing or wrong");
            try (var server = new TransportServer(flags + " --sslPEMKeyPassword secret")) {
                assertThat(server.acceptsMember(member)).isTrue();
            }
        }
    }

    @Test
    void unusableCertificatesStopTheStart() throws Exception {
        Path mismatched = authority.write(
                authority.issue(MEMBER).certificate(),
                new JcaPKCS8Generator(authority.issue(MEMBER).key(), null));
        assertThatThrownBy(() -> load(required(mismatched))).hasMessageContaining("does not match");
        assertThatThrownBy(() -> load(required(authority.file()))).hasMessageContaining("no private key");
        assertThatThrownBy(() -> load(required(authority.issueExpired().file())))
                .hasMessageContaining("expired");
    }

    @ParameterizedTest
    @CsvSource({"keyFile,true,false", "sendKeyFile,true,true", "sendX509,true,true", "x509,false,true"})
    void theClusterAuthModeSelectsCredentials(String mode, boolean key, boolean x509) throws Exception {
        String withKey = member + keyFlag(directory, "sharedKey");
        String withCertificate = member + " --clusterAuthMode x509";
        try (var server = new TransportServer(withKey + " --clusterAuthMode " + mode)) {
            assertThat(server.acceptsMember(withKey)).isEqualTo(key);
            assertThat(server.acceptsMember(withCertificate)).isEqualTo(x509);
            assertThat(server.acceptsMember(withCertificate + " --tlsClusterFile "
                            + authority.issue(APPLICATION).file()))
                    .isFalse();
        }
    }
}
