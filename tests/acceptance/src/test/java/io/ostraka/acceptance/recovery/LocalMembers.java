package io.ostraka.acceptance.recovery;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.file.Directories;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.replicaset.StandaloneMode;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;

/** Members in this JVM whose directories a test copies and damages. */
final class LocalMembers implements AutoCloseable {
    private final List<StorageResources> resources = new ArrayList<>();
    private final List<Node> started = new ArrayList<>();

    LocalMembers() {
        this(StorageLimits.DEFAULT);
    }

    LocalMembers(StorageLimits limits) {
        resources.add(StorageResources.open(limits));
    }

    record Node(MemberProcess process, MongoClient client) implements AutoCloseable {
        Admin admin() {
            return new Admin(client);
        }

        String address() {
            return process.address();
        }

        Path directory() {
            return process.settings().folder();
        }

        @Override
        public void close() {
            client.close();
            process.close();
        }
    }

    Node start(Path directory) {
        return start(MemberProcess.Kind.ALONE, directory);
    }

    Node start(MemberProcess.Kind kind, Path directory) {
        return start(kind, directory, ChildProcess.freePorts(1));
    }

    Node start(MemberProcess.Kind kind, Path directory, int port) {
        return start(kind, directory, port, kind == MemberProcess.Kind.CONFIG ? "config" : "rs");
    }

    Node start(MemberProcess.Kind kind, Path directory, int port, String replicaSet) {
        return add(InProcess.start(kind, directory, replicaSet, port, resources.getLast(), 0));
    }

    /** Starts a server without {@code --replSet}. */
    Node startAlone(Path directory) {
        return add(MemberProcess.start(
                InProcess.settings(0, Optional.empty()),
                new MemberProcess.Settings(
                        MemberProcess.Kind.ALONE,
                        directory,
                        StandaloneMode.DEFAULT_SET,
                        false,
                        resources.getLast(),
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT)));
    }

    private Node add(MemberProcess process) {
        started.removeIf(node -> node.process().isClosed());
        started.add(new Node(process, ClusterByHand.direct(process.address())));
        return started.getLast();
    }

    Node restart(Node node) {
        node.close();
        return start(
                node.process().settings().kind(),
                node.directory(),
                node.process().port());
    }

    /** A plain restart can find its blocks again in the cache, which the members share. */
    Node restartWithEmptyCaches(Node node) {
        resources.add(StorageResources.open(resources.getFirst().limits()));
        return restart(node);
    }

    /** Starts a replica set in which only the first member can become primary. */
    List<Node> replicaSet(MemberProcess.Kind kind, Path parent, int size) {
        List<Node> nodes = IntStream.range(0, size)
                .mapToObj(i -> start(kind, parent.resolve("member" + i)))
                .toList();
        Document config =
                ReplicaSets.config(1, nodes.stream().map(Node::address).toArray(String[]::new));
        nodes.getFirst()
                .admin()
                .run(new Document(
                        "replSetInitiate",
                        config.append(
                                "_id", nodes.getFirst().process().settings().setName())));
        ReplicaSets.awaitPrimary(nodes.getFirst().client());
        return nodes;
    }

    /** Returns documents that do not compress. */
    static List<Document> documents(int from, int to, int bytes) {
        Random random = new Random(from);
        return IntStream.range(from, to)
                .mapToObj(id -> {
                    byte[] padding = new byte[bytes];
                    random.nextBytes(padding);
                    return new Document("_id", id).append("padding", padding);
                })
                .toList();
    }

    /** Lists all files and directories below a directory, relative to it. */
    static List<Path> entries(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.skip(1).map(directory::relativize).sorted().toList();
        }
    }

    /** Returns a hash of each file below a directory. */
    static Map<Path, Integer> hashes(Path directory) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        for (Path entry : entries(directory)) {
            if (Files.isRegularFile(directory.resolve(entry))) {
                hashes.put(entry, Arrays.hashCode(Files.readAllBytes(directory.resolve(entry))));
            }
        }
        return hashes;
    }

    /** Copies the directory of an idle member, which is what a crash would leave. */
    static Path crashImage(MemberProcess member, Path target) {
        Path source = member.settings().folder();
        Awaiting.await(() -> {
            try {
                Map<Path, Integer> before = hashes(source);
                return hashes(copy(source, target)).equals(before)
                        && hashes(source).equals(before);
            } catch (IOException | UncheckedIOException changed) {
                return false;
            }
        });
        return target;
    }

    /** Replaces a file or directory with a copy of another. */
    static Path copy(Path source, Path target) throws IOException {
        Directories.delete(target);
        Files.copy(source, target);
        for (Path entry : entries(source)) {
            Files.copy(source.resolve(entry), target.resolve(entry));
        }
        return target;
    }

    @Override
    public void close() {
        Closing.inParallel(started, Node::close);
        resources.forEach(StorageResources::close);
    }
}
