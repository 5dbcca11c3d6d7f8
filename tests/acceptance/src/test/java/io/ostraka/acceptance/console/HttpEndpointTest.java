package io.ostraka.acceptance.console;

import static io.ostraka.acceptance.console.ConsoleCluster.documents;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.options.ServerSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpEndpointTest {
    private static ConsoleCluster console;

    @BeforeAll
    static void start() throws IOException {
        console = new ConsoleCluster(ClusterSettings.DEFAULT.withShards(2).withAuthentication("secret"));
        console.shard("c", "k").insertMany(documents(50, i -> i));
        console.admin.run("{createUser: 'monitor', pwd: 'pä:ss', roles: ['clusterMonitor']}");
        console.client
                .getDatabase("d")
                .runCommand(
                        Document.parse("{createUser: 'app', pwd: 'p', roles: ['read'], mechanisms: ['SCRAM-SHA-1']}"));
        console.admin.run(
                "{createUser: 'remote', pwd: 'p', roles: ['root'], authenticationRestrictions: [{clientSource: ['192.0.2.1']}]}");
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @ParameterizedTest
    @CsvSource({
        "'',health/live,200",
        "'',health/ready,200",
        "'','',401",
        "'',metrics,401",
        "root:,metrics,401",
        "root:wrong,metrics,401",
        "unknown:p,metrics,401",
        "remote:p,metrics,401",
        "/:p,metrics,401",
        "d/app:p,metrics,403",
        "d/app:p,api/keyHeatMap?ns=d.c,403",
        "d/app:p,api/clusterOperations,403",
        "d/app:p,api/clusterResources,403",
        "monitor:pä:ss,api/clusterOperations,200",
        "monitor:pä:ss,api/clusterResources?seconds=300,200",
        "monitor:pä:ss,api/clusterTraffic?history=true,200",
        "monitor:pä:ss,metrics,200",
        "monitor:pä:ss,api/clusterOverview,200",
        "monitor:pä:ss,api/chunkMap?ns=d.c,200",
        "monitor:pä:ss,api/shardKeyReport?ns=d.c,403",
        "root:secret,api/shardKeyReport?ns=d.c,200",
        "root:secret,'',200",
        "root:secret,uPlot.iife.min.js,200",
        "root:secret,api/balancerStop,404",
        "root:secret,../metrics.tsv,404",
        "root:secret,api/chunkMap,400",
        "root:secret,api/keyHeatMap?ns=d.c&seconds=x,400"
    })
    void requestsHaveTheirUsersPrivileges(String credentials, String path, int status) {
        assertThat(console.http.statusAs(credentials, path)).isEqualTo(status);
    }

    @Test
    void pollsShareAResponseOnlyWithTheSameUser() {
        Map<String, Integer> statuses = new LinkedHashMap<>();
        for (String credentials : List.of("root:secret", "d/app:p", "root:wrong")) {
            String basic = "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
            statuses.put(
                    credentials,
                    console.http
                            .get("api/clusterOperations", "Authorization", basic, "Cache-Control", "max-age=3")
                            .statusCode());
        }
        assertThat(statuses.values()).containsExactly(200, 403, 401);
    }

    @Test
    void delayedLoginsDoNotBlockOtherUsers() {
        console.admin.run("{createUser: 'prompt', pwd: 'p', roles: ['clusterMonitor']}");
        console.admin.run("{setParameter: 1, authFailedDelayMs: 5000}");
        List<Document> waiting = List.of(
                Document.parse("{$currentOp: {localOps: true, allUsers: true}}"),
                Document.parse("{$match: {'command.saslStart': 1}}"));
        MongoDatabase admin = console.client.getDatabase("admin");
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 12; i++) {
                threads.execute(() -> console.http.statusAs("outdated:p", "metrics"));
            }
            // More logins wait at once than may hash a password at once.
            Awaiting.await(
                    () -> admin.aggregate(waiting).into(new ArrayList<>()).size() > 4);
            assertThat(console.http.statusAs("prompt:p", "metrics")).isEqualTo(200);
            admin.aggregate(waiting)
                    .forEach(login -> admin.runCommand(new Document("killOp", 1).append("op", login.get("opid"))));
        } finally {
            console.admin.run("{setParameter: 1, authFailedDelayMs: 100}");
        }
    }

    @Test
    void aReusedLoginEndsWhenItsUserIsDropped() {
        console.admin.run("{createUser: 'leaver', pwd: 'p', roles: ['clusterMonitor']}");
        assertThat(console.http.statusAs("leaver:p", "metrics")).isEqualTo(200);
        console.admin.run("{dropUser: 'leaver'}");
        assertThat(console.http.statusAs("leaver:p", "metrics")).isIn(401, 403);
    }

    @ParameterizedTest
    @CsvSource({
        "GET,localhost:1,200",
        "HEAD,[::1],200",
        "GET,Console.test,200",
        "GET,other.test,421",
        "GET,127.0.0.1.test,421",
        "POST,localhost,405"
    })
    void hostAndMethodAreChecked(String method, String host, int status) throws IOException {
        try (Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), URI.create(console.http.url()).getPort())) {
            socket.getOutputStream()
                    .write((method + " /health/live HTTP/1.0\r\nHost: " + host + "\r\n\r\n")
                            .getBytes(StandardCharsets.UTF_8));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .startsWith("HTTP/1.1 " + status)
                    .contains("default-src 'none'");
        }
    }

    @Test
    void otherSitesAndMalformedCredentialsAreRejected() {
        assertThat(console.http
                        .get("api/clusterOverview", "Sec-Fetch-Site", "cross-site")
                        .statusCode())
                .isEqualTo(403);
        assertThat(console.http
                        .get("metrics", "Authorization", "Basic ?")
                        .headers()
                        .firstValue("WWW-Authenticate"))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--http-port 65536",
                "--http-port x",
                "--http-hosts a",
                "--http-port 1 --http-hosts a:1",
                "--http-port 1 --http-bind-ip a,b"
            })
    void badOptionsAreRejected(String options) {
        assertThatThrownBy(() -> ServerSettings.parse("mongod", List.of(options.split(" ", -1))))
                .isInstanceOf(OptionError.class)
                .hasMessageContaining("--http-");
    }
}
