package io.ostraka.acceptance.transport;

import static io.ostraka.acceptance.support.Awaiting.await;
import static io.ostraka.acceptance.transport.TestAuthority.APPLICATION;
import static io.ostraka.acceptance.transport.TestAuthority.MEMBER;
import static io.ostraka.acceptance.transport.TransportServer.keyFlag;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ServerAddress;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.lab.cli.LabCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs secured deployments as separate processes, set up as an operator would. */
class SecuredProcessesTest {
    private static final String ROOT = "root:hunter2@";
    private static final String CREATE_ROOT = "{createUser: 'root', pwd: 'hunter2', roles: ['root']}";
    private static final int DOCUMENTS = 2_000;

    @TempDir
    Path directory;

    private final Map<Integer, ChildProcess> processes = new HashMap<>();
    private final int first = ChildProcess.freePorts(6);
    private TestAuthority authority;
    private TestAuthority.Issued application;
    private Path certificate;
    private String key;

    @BeforeEach
    void createCredentials() throws Exception {
        authority = new TestAuthority(directory);
        application = authority.issue(APPLICATION);
        certificate = authority.issue(MEMBER).file();
        key = keyFlag(directory, "sharedKey");
    }

    @AfterEach
    void stopProcesses() {
        processes.values().forEach(ChildProcess::close);
    }

    private String host(int number) {
        return "127.0.0.1:" + (first + number);
    }

    private void start(String program, int number, String flags) throws IOException {
        String data = program.equals("mongod")
                ? " --dbpath " + Files.createDirectories(directory.resolve("data" + number))
                : "";
        processes.put(
                number,
                ChildProcess.start(
                        line -> line.contains("Waiting for connections"),
                        TransportServer.arguments(program + " --port " + (first + number) + data + flags)
                                .toArray(String[]::new)));
    }

    private MongoClient connect(String target) throws Exception {
        return connect(target, application);
    }

    private MongoClient connect(String target, TestAuthority.Issued identity) throws Exception {
        SSLContext context = authority.context(identity);
        return MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString("mongodb://" + target))
                .applyToSslSettings(ssl -> ssl.enabled(true).context(context))
                .build());
    }

    private void initiate(MongoClient client, String name, int... numbers) {
        Admin admin = new Admin(client);
        admin.run(new Document(
                "replSetInitiate",
                new Document("_id", name)
                        .append(
                                "members",
                                IntStream.of(numbers)
                                        .mapToObj(number -> new Document("_id", number).append("host", host(number)))
                                        .toList())));
        await(() -> admin.run("{hello: 1}").containsKey("primary"));
    }

    private void startSet(String name, String flags, int... numbers) throws Exception {
        for (int number : numbers) {
            start("mongod", number, " --replSet " + name + flags);
        }
        try (MongoClient client = connect(host(numbers[0]))) {
            initiate(client, name, numbers);
        }
    }

    private static MongoCollection<Document> orders(MongoClient client) {
        return client.getDatabase("shop").getCollection("orders");
    }

    @Test
    @Tag("long")
    void aClusterMigratesFailsOverAndServesEveryClient() throws Exception {
        String flags = key + authority.flags("requireTLS", certificate);
        startSet("config", flags + " --configsvr", 1);
        startSet("a", flags + " --shardsvr", 2, 3, 4);
        startSet("b", flags + " --shardsvr", 5);
        start("mongos", 0, flags + " --configdb config/" + host(1));
        try (MongoClient local = connect(host(0))) {
            new Admin(local).run(CREATE_ROOT);
        }
        try (MongoClient client = connect(ROOT + host(0))) {
            Admin admin = new Admin(client);
            admin.run(new Document("addShard", "a/" + host(2) + "," + host(3) + "," + host(4)));
            admin.run(new Document("addShard", "b/" + host(5)));
            migrateAcrossFailover(admin);
            admin.run("{rotateCertificates: 1, message: 'renewal'}");
            await(() -> processes.get(0).output().contains("Certificate rotation completed"));
            client.getDatabase("$external")
                    .runCommand(
                            Document.parse("{createUser: '" + APPLICATION + "', roles: [{role: 'read', db: 'shop'}]}"));
        }
        try (MongoClient client = connect(host(0) + "/?authMechanism=MONGODB-X509")) {
            assertThat(orders(client).countDocuments()).isEqualTo(DOCUMENTS);
        }
        processes.values().forEach(process -> assertThat(process.output()).doesNotContain("hunter2", "sharedKey"));
        countFromJavaScript();
    }

    private void migrateAcrossFailover(Admin admin) throws Exception {
        admin.run("{enableSharding: 'shop', primaryShard: 'a'}");
        admin.run("{shardCollection: 'shop.orders', key: {_id: 1}}");
        MongoCollection<Document> orders = orders(admin.client());
        orders.insertMany(IntStream.range(0, DOCUMENTS)
                .mapToObj(id -> new Document("_id", id).append("text", "x".repeat(1_000)))
                .toList());
        admin.run("{split: 'shop.orders', middle: {_id: 1000}}");
        admin.run("{moveChunk: 'shop.orders', find: {_id: 1000}, to: 'b'}");
        try (MongoClient member = connect(host(2))) {
            processes
                    .get(new ServerAddress(new Admin(member).run("{hello: 1}").getString("primary")).getPort() - first)
                    .kill();
        }
        assertThat(orders.updateOne(Filters.eq(0), Updates.set("paid", true)).getModifiedCount())
                .isOne();
        admin.run("{moveChunk: 'shop.orders', find: {_id: 0}, to: 'b'}");
        assertThat(admin.owners("shop.orders")).containsExactly("b");
        assertThat(orders.find().into(new ArrayList<>())).hasSize(DOCUMENTS);
    }

    private void countFromJavaScript() {
        Clients.assumePresent();
        String uri = "mongodb://" + ROOT + host(0)
                + "/shop?authSource=admin&serverSelectionTimeoutMS=60000&tls=true&tlsCAFile=" + authority.file()
                + "&tlsCertificateKeyFile=" + application.file();
        assertThat(Clients.mongoshFile(uri, "print('count', db.orders.countDocuments())")
                        .output())
                .contains("count " + DOCUMENTS);
        assertThat(Clients.node("""
    const client = new (require('mongodb').MongoClient)(process.argv.at(-1));
    client.db().collection('orders').countDocuments()
        .then(count => console.log('count', count)).finally(() => client.close());
    """, uri).output()).contains("count " + DOCUMENTS);
    }

    @Test
    @Tag("long")
    void theLabUsesTheTlsFilesOfItsUri() throws Exception {
        start("mongod", 0, authority.flags("requireTLS", certificate));
        try (MongoClient client = connect(host(0))) {
            orders(client).insertMany(List.of(new Document(), new Document()));
        }
        Path uri = Files.writeString(
                directory.resolve("uri"),
                "mongodb://" + host(0) + "/?tlsCAFile=" + authority.file() + "&tlsCertificateKeyFile="
                        + application.file());
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        int code = LabCommand.run(List.of("--uri", "@" + uri, "--collection", "shop.orders"), writer, writer, false);
        assertThat(code).as(output.toString()).isZero();

        Files.writeString(uri, Files.readString(uri).replace("mongodb://", "mongodb://unknown:secret@"));
        assertThat(LabCommand.run(List.of("--uri", "@" + uri, "--collection", "shop.orders"), writer, writer, false))
                .isNotZero();
        assertThat(output.toString())
                .contains("cannot log in: Authentication failed.")
                .doesNotContain("secret");
    }

    @Test
    void aCertificateLogsInUnderItsOpenSslOrJdkName() throws Exception {
        start("mongod", 0, " --auth" + authority.flags("requireTLS", certificate));
        try (MongoClient local = connect(host(0))) {
            new Admin(local).run(CREATE_ROOT);
        }
        Map<String, String> usersBySubject = Map.of(
                "EMAILADDRESS=a@b.c,CN=Z\u00fcrich", "emailAddress=a@b.c,CN=Z\\C3\\BCrich",
                "EMAILADDRESS=a@b.c,CN=jdk", "1.2.840.113549.1.9.1=#16056140622e63,CN=jdk",
                "CN=Z\u00fcrich", "CN=Z\u00fcrich");
        for (Map.Entry<String, String> user : usersBySubject.entrySet()) {
            try (MongoClient root = connect(ROOT + host(0));
                    MongoClient client =
                            connect(host(0) + "/?authMechanism=MONGODB-X509", authority.issue(user.getKey()))) {
                root.getDatabase("$external")
                        .runCommand(new Document("createUser", user.getValue()).append("roles", List.of()));
                assertThat(new Admin(client)
                                .run("{connectionStatus: 1}")
                                .get("authInfo", Document.class)
                                .getList("authenticatedUsers", Document.class))
                        .containsExactly(new Document("user", user.getValue()).append("db", "$external"));
            }
        }
    }

    @Test
    @Tag("long")
    void aRunningReplicaSetIsSecuredByRollingRestarts() throws Exception {
        for (int number = 0; number < 3; number++) {
            start("mongod", number, " --replSet rs");
        }
        try (MongoClient client = MongoClients.create("mongodb://" + host(0))) {
            initiate(client, "rs", 0, 1, 2);
        }
        String hosts = host(0) + "," + host(1) + "," + host(2);
        try (MongoClient plain = MongoClients.create("mongodb://" + hosts)) {
            restartEach(plain, key + " --transitionToAuth" + authority.flags("allowTLS", certificate));
            new Admin(plain).run(CREATE_ROOT);
        }
        try (MongoClient root = connect(ROOT + hosts);
                MongoClient anonymous = connect(hosts)) {
            restartEach(root, key + " --clusterAuthMode sendKeyFile" + authority.flags("preferTLS", certificate));
            assertThat(new Admin(anonymous).refusal("{listDatabases: 1}")).isEqualTo(13);
            assertThat(new Admin(root).refusal("{setParameter: 1, tlsMode: 'allowTLS'}"))
                    .isEqualTo(2);
            for (String step :
                    List.of("tlsMode: 'requireTLS'", "clusterAuthMode: 'sendX509'", "clusterAuthMode: 'x509'")) {
                for (int number = 0; number < 3; number++) {
                    try (MongoClient member = connect(ROOT + host(number))) {
                        new Admin(member).run("{setParameter: 1, " + step + "}");
                    }
                }
            }
            restartEach(root, " --clusterAuthMode x509" + authority.flags("requireTLS", certificate));
            assertThat(orders(root).countDocuments()).isEqualTo(9);
            rejectUsersWithMemberSubjects(root);
        }
    }

    private static void rejectUsersWithMemberSubjects(MongoClient root) {
        MongoDatabase external = root.getDatabase("$external");
        for (String subject : List.of(MEMBER, "CN=other,OU=servers,O=Test", "O=Test,ou=servers,CN=reordered")) {
            assertThatThrownBy(
                            () -> external.runCommand(new Document("createUser", subject).append("roles", List.of())))
                    .hasMessageContaining("would authenticate as a cluster member");
        }
        external.runCommand(new Document("createUser", APPLICATION).append("roles", List.of()));
        assertThat(external.runCommand(new Document("usersInfo", 1)).getList("users", Document.class))
                .extracting(user -> user.getString("user"))
                .containsExactly(APPLICATION);
    }

    /** After each restart, a write must reach all three members. */
    private void restartEach(MongoClient client, String flags) throws IOException {
        for (int number = 0; number < 3; number++) {
            assertThat(processes.get(number).stop()).isZero();
            start("mongod", number, " --replSet rs" + flags);
            orders(client)
                    .withWriteConcern(WriteConcern.W3.withWTimeout(1, TimeUnit.MINUTES))
                    .insertOne(new Document());
        }
    }

    @Test
    @Tag("long")
    void theTlsServerNameSelectsAHorizon() throws Exception {
        start("mongod", 0, " --replSet rs" + authority.flags("requireTLS", certificate));
        String config = "{_id: 'rs', members: [{_id: 0, host: '" + host(0) + "', horizons: {outside: 'NAME:30001'}}]}";
        try (MongoClient outside = connect("localhost:" + first + "/?tlsAllowInvalidHostnames=true")) {
            new Admin(outside).run("{replSetInitiate: " + config.replace("NAME", "other.example") + "}");
            assertThat(new Admin(outside).run("{hello: 1}")).containsEntry("hosts", List.of(host(0)));
            new Admin(outside).run("{replSetReconfig: " + config.replace("NAME", "localhost") + ", force: true}");
            assertThat(new Admin(outside).run("{hello: 1}"))
                    .containsEntry("hosts", List.of("localhost:30001"))
                    .containsEntry("primary", "localhost:30001")
                    .containsEntry("me", "localhost:30001");
        }
    }
}
