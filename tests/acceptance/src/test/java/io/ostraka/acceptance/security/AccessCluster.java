package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.support.Templates.format;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCredential;
import com.mongodb.MongoServerException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;

/** A config server, two shards, two routers and a separate member, all with access control, in this JVM. */
final class AccessCluster implements AutoCloseable {
    static final String PASSWORD = "correct horse";

    final String member;
    final String configServer;
    final String router;
    final String otherRouter;
    final Path auditLog;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Deque<Runnable> shutdown = new ArrayDeque<>(List.of(resources::close));
    private final Path directory;
    private final StartParameters parameters;

    AccessCluster(Path directory, String... parameters) {
        this(directory, List.of("shard0", "shard1"), parameters);
    }

    AccessCluster(Path directory, List<String> shards, String... parameters) {
        this.parameters = StartParameters.of(List.of(parameters));
        this.directory = directory;
        auditLog = directory.resolve("audit.json");
        member = start(MemberProcess.Kind.ALONE, "rs0").address();
        MemberProcess configProcess = start(MemberProcess.Kind.CONFIG, "config");
        configServer = configProcess.address();
        String config = configProcess.connectionString();
        router = startRouter(config);
        otherRouter = startRouter(config);
        List.of(member, router).forEach(AccessCluster::createRoot);
        for (String name : shards) {
            new Admin(client(router, "root"))
                    .run(format(
                            "{addShard: '%s'}",
                            start(MemberProcess.Kind.SHARD, name).connectionString()));
        }
    }

    /** Uses the localhost exception. */
    static void createRoot(String host) {
        try (MongoClient client = connect(host, Optional.empty())) {
            createUser(client, "root", "['root']");
        }
    }

    static void createUser(MongoClient client, String name, String roles) {
        new Admin(client)
                .run(format(
                        "{createUser: '%s', pwd: '%s', roles: %s, mechanisms: ['SCRAM-SHA-1']}",
                        name, PASSWORD, roles));
    }

    static MongoClient connect(String host, String user) {
        return connect(
                host,
                Optional.of(MongoCredential.createCredential(user, "admin", PASSWORD.toCharArray()))
                        .filter(_ -> !user.equals("nobody")));
    }

    static MongoClient connect(String host, Optional<MongoCredential> credential) {
        MongoClientSettings.Builder settings = MongoClientSettings.builder()
                .applyConnectionString(
                        new ConnectionString("mongodb://" + host + "/?directConnection=true&maxPoolSize=1"));
        credential.ifPresent(settings::credential);
        return MongoClients.create(settings.build());
    }

    /** Returns a client that closes with this cluster. */
    MongoClient client(String host, String user) {
        MongoClient client = connect(host, user);
        shutdown.push(client::close);
        return client;
    }

    /** Runs a command on its {@code $db}, or else on {@code d}, and returns the error code or 0. */
    static int code(MongoClient client, String json) {
        try {
            run(client, json);
            return 0;
        } catch (MongoServerException error) {
            return error.getCode();
        }
    }

    static Document run(MongoClient client, String json) {
        BsonDocument command = BsonDocument.parse(json);
        return client.getDatabase(command.remove("$db") instanceof BsonString name ? name.getValue() : "d")
                .runCommand(command);
    }

    private ProcessSettings settings() {
        return InProcess.settings(0, Optional.empty(), parameters)
                .withSecurity(SecuritySettings.withKey("sharedSecret").withAuditPath(auditLog));
    }

    MemberProcess start(MemberProcess.Kind kind, String name) {
        MemberProcess process = MemberProcess.start(
                settings(),
                new MemberProcess.Settings(
                        kind,
                        directory.resolve(name),
                        name,
                        false,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT));
        shutdown.push(process::close);
        return process;
    }

    private String startRouter(String config) {
        RouterProcess process = RouterProcess.start(settings(), config);
        shutdown.push(process::close);
        return process.address();
    }

    @Override
    public void close() {
        shutdown.forEach(Runnable::run);
    }
}
