package io.ostraka.acceptance.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;

/** A secured shard member, config server and router, each in a process with a 512 MB heap. */
final class SmallServers implements AutoCloseable {
    private final int firstPort = ChildProcess.freePorts(3);
    private final List<ChildProcess> processes = new ArrayList<>();
    final String member = "127.0.0.1:" + (firstPort + 1);
    final String router = "127.0.0.1:" + (firstPort + 2);

    void start(Path directory) throws IOException {
        Path key = Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("key"), "sharedSecret"),
                PosixFilePermissions.fromString("rw-------"));
        for (String role : List.of("configsvr", "shardsvr")) {
            String host = launch(
                    key,
                    "mongod",
                    "--" + role,
                    "--replSet",
                    role,
                    "--wiredTigerCacheSizeGB",
                    "1",
                    "--dbpath",
                    Files.createDirectory(directory.resolve(role)).toString());
            try (WireClient local = new WireClient(host, "nobody")) {
                local.run("{replSetInitiate: {_id: '" + role + "', members: [{_id: 0, host: '" + host
                        + "'}]}, $db: 'admin'}");
                Awaiting.await(() ->
                        local.run("{hello: 1}").getBoolean("isWritablePrimary").getValue());
            }
            AccessCluster.createRoot(host);
            try (MongoClient root = AccessCluster.connect(host, "root")) {
                AccessCluster.createUser(root, "reader", "[{role: 'read', db: 'd'}]");
            }
        }
        launch(key, "mongos", "--configdb", "configsvr/127.0.0.1:" + firstPort);
        try (WireClient root = new WireClient(router, "root")) {
            root.run("{addShard: 'shardsvr/" + member + "', $db: 'admin'}");
            root.run("{shardCollection: 'd.c', key: {_id: 'hashed'}, $db: 'admin'}");
            root.run(
                    "{createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a'}, {key: {b: 1, a: 1}, name: 'b'}, {key: {s: 'text'}, name: 's'}, {key: {at: '2dsphere'}, name: 'at'}]}");
            root.run("{create: 'view', viewOn: 'c', pipeline: [{$unset: 'at'}]}");
            for (int i = 0; i < 3; i++) {
                root.run("{insert: 'c', documents: [{a: 1, b: " + i + ", s: 'a word', list: [1, 2], at: [0, 0]}]}");
            }
        }
    }

    private String launch(Path key, String... arguments) {
        int port = firstPort + processes.size();
        List<String> command = ChildProcess.command(ChildProcess.classPath(), "io.ostraka.server.cli.Main", arguments);
        command.addAll(command.indexOf("-cp"), List.of("-Xss512k", "-XX:+ExitOnOutOfMemoryError"));
        command.addAll(List.of(
                "--port",
                Integer.toString(port),
                "--keyFile",
                key.toString(),
                "--slowms",
                "60000",
                "--setParameter",
                "authFailedDelayMs=0"));
        processes.add(ChildProcess.startCommand(command, line -> line.contains("Waiting for connections")));
        return "127.0.0.1:" + port;
    }

    /** Checks that another user can log in, write and use a cursor. */
    void assertServing(String host) throws IOException {
        assertThat(processes).noneMatch(process -> process.output().contains("OutOfMemoryError"));
        try (WireClient other = new WireClient(host, "root")) {
            assertThat(other.run("{update: 'c', updates: [{q: {}, u: {$inc: {n: 1}}, multi: true}]}")
                            .getNumber("n")
                            .intValue())
                    .isEqualTo(3);
            long id = other.run("{find: 'c', batchSize: 1}")
                    .getDocument("cursor")
                    .getInt64("id")
                    .getValue();
            assertThat(other.run("{getMore: NumberLong(" + id + "), collection: 'c'}")
                            .getDocument("cursor")
                            .getArray("nextBatch"))
                    .hasSize(2);
        }
    }

    @Override
    public void close() {
        processes.forEach(ChildProcess::close);
    }
}
