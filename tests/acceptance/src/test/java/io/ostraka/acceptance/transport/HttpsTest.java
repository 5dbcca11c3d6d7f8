package io.ostraka.acceptance.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Http;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HttpsTest {
    @Test
    void httpPortUsesTheDatabaseCertificatesAndUsers(@TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority(directory);
        Path certificate = authority.issue("CN=first").file();
        SSLContext user = authority.context(authority.issue("CN=prometheus"));
        int port = ChildProcess.freePorts(2);
        String url = "https://127.0.0.1:" + (port + 1) + "/";
        String flags = "mongod --auth --dbpath " + Files.createDirectory(directory.resolve("data")) + " --port " + port
                + " --http-port " + (port + 1) + authority.flags("preferTLS", certificate);
        try (var _ = ChildProcess.start(line -> line.contains("Serving HTTP"), flags.split(" ", -1));
                var setup = MongoClients.create("mongodb://127.0.0.1:" + port);
                var root = MongoClients.create("mongodb://root:p@127.0.0.1:" + port);
                Http certified = connect(user, url);
                Http anonymous = connect(authority.context(null), url);
                Http later = connect(user, url)) {
            assertThatThrownBy(() -> anonymous.get("health/live")).hasCauseInstanceOf(IOException.class);
            assertThat(certified.get("health/ready").statusCode()).isEqualTo(200);
            assertThat(certified.get("metrics").statusCode()).isEqualTo(401);
            new Admin(setup).run("{createUser: 'root', pwd: 'p', roles: ['root']}");
            root.getDatabase("$external")
                    .runCommand(Document.parse(
                            "{createUser: 'CN=prometheus', roles: [{role: 'clusterMonitor', db: 'admin'}]}"));
            assertThat(certified.get("metrics").body()).contains("role=\"standalone\"");
            assertThat(certified.statusAs("root:p", "")).isEqualTo(404);

            Files.write(
                    certificate, Files.readAllBytes(authority.issue("CN=second").file()));
            new Admin(root).run("{rotateCertificates: 1}");
            assertThat(later.get("metrics")
                            .sslSession()
                            .orElseThrow()
                            .getPeerPrincipal()
                            .getName())
                    .isEqualTo("CN=second");
            assertThat(later.get("metrics").body()).containsPattern("certificate_expiry_timestamp_seconds.* 4.73.*E9");

            Files.writeString(certificate, "truncated");
            Awaiting.await(() -> certified.get("metrics").body().contains("code=\"certificateNotLoaded\""));
            Files.write(
                    certificate, Files.readAllBytes(authority.issue("CN=third").file()));
            Awaiting.await(() -> !certified.get("metrics").body().contains("certificateNotLoaded"));
            try (Http latest = connect(user, url)) {
                assertThat(latest.get("metrics")
                                .sslSession()
                                .orElseThrow()
                                .getPeerPrincipal()
                                .getName())
                        .isEqualTo("CN=third");
            }
        }
    }

    private static Http connect(SSLContext context, String url) {
        return new Http(HttpClient.newBuilder().sslContext(context).build(), url);
    }
}
