package io.ostraka.bench.processes;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.InsertManyOptions;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Times backup and restore of three shards against mongodump and mongorestore on MongoDB. */
@NullMarked
public final class BackupBench {
    private static final int DOCUMENTS_PER_MEGABYTE = 1024;
    private static final String LAUNCHER = System.getProperty("ostraka.launcher", "./ostraka");

    private final Path tools;
    private final int megabytes;

    private record Seconds(double backup, double restore) {}

    private BackupBench(Path tools, int megabytes) {
        this.tools = tools;
        this.megabytes = megabytes;
    }

    /** Takes the directory of MongoDB's programs and the size in MB. */
    public static void run(List<String> arguments) throws IOException {
        if (arguments.isEmpty() || arguments.size() > 2) {
            throw new IllegalArgumentException("Usage: ostraka bench backup DIR [MB]");
        }
        BackupBench bench = new BackupBench(
                Path.of(arguments.getFirst()), arguments.size() < 2 ? 5120 : Integer.parseInt(arguments.get(1)));
        try (ProcessCluster mongodb = new ProcessCluster(Optional.of(bench.tools))) {
            Path dump = mongodb.directory().resolve("dump");
            Seconds own;
            try (ProcessCluster ostraka = new ProcessCluster(Optional.empty())) {
                MongoClient client = bench.load(ostraka);
                own = bench.backUpAndRestore(client, ostraka.directory());
                compare("mongodump from Ostraka", bench.dump(client, dump), own.backup());
            }
            MongoClient client = mongodb.start(3, 1, "--wiredTigerCacheSizeGB", "1");
            compare("mongorestore into MongoDB", bench.restore(client, dump), own.restore());
            Directories.delete(dump);
            ProcessCluster.admin(client, "{fsync: 1}");
            mongodb.awaitIdle();
            compare("mongodump from MongoDB", bench.dump(client, dump), own.backup());
        }
    }

    /** Compares backups to SeaweedFS on this host with backups to a directory. Takes the size in MB and the number of rounds. */
    public static void runS3(List<String> arguments) throws IOException {
        BackupBench bench =
                new BackupBench(Path.of(""), arguments.isEmpty() ? 5120 : Integer.parseInt(arguments.getFirst()));
        try (ProcessCluster cluster = new ProcessCluster(Optional.empty())) {
            S3Bench.run(
                    LAUNCHER,
                    uri(bench.load(cluster)),
                    cluster.directory(),
                    arguments.size() < 2 ? 3 : Integer.parseInt(arguments.get(1)));
        }
    }

    private static void compare(String name, double seconds, double own) {
        System.out.printf(Locale.ROOT, "%s: %.1f s, %.1f times as long%n", name, seconds, seconds / own);
    }

    private static MongoCollection<Document> collection(MongoClient client) {
        return client.getDatabase("bench").getCollection("c");
    }

    private static void shard(MongoClient client) {
        ProcessCluster.admin(client, "{shardCollection: 'bench.c', key: {_id: 'hashed'}}");
    }

    /** Loads 1 KB documents with a secondary index. Their text is drawn from 1,000 words of skewed frequency. */
    private MongoClient load(ProcessCluster cluster) throws IOException {
        MongoClient client = cluster.start(3, 1, "--wiredTigerCacheSizeGB", "1");
        shard(client);
        collection(client).createIndex(new Document("k", 1));
        Random random = new Random(1);
        List<String> words = Stream.generate(() -> Integer.toString(random.nextInt(Integer.MAX_VALUE), 36) + " ")
                .limit(1000)
                .toList();
        for (int batch = 0; batch < megabytes; batch++) {
            List<Document> documents = new ArrayList<>();
            for (int i = 0; i < DOCUMENTS_PER_MEGABYTE; i++) {
                StringBuilder text = new StringBuilder();
                while (text.length() < 990) {
                    text.append(words.get((int) Math.pow(words.size(), random.nextDouble()) - 1));
                }
                documents.add(new Document("_id", batch * DOCUMENTS_PER_MEGABYTE + i)
                        .append("k", random.nextInt())
                        .append("text", text.toString()));
            }
            collection(client).insertMany(documents, new InsertManyOptions().ordered(false));
        }
        ProcessCluster.admin(client, "{fsync: 1}");
        cluster.awaitIdle();
        return client;
    }

    private Seconds backUpAndRestore(MongoClient client, Path directory) throws IOException {
        Path log = directory.resolve("tool.log");
        String archive = directory.resolve("archive").toString();
        List<String> backup = List.of(LAUNCHER, "backup", "--uri", uri(client), "--to", archive);
        double network = time(
                log, Stream.concat(backup.stream(), Stream.of("--network-only")).toList());
        Directories.delete(Path.of(archive));
        double full = time(log, backup);
        Files.readAllLines(log).stream()
                .filter(line -> line.startsWith("Copied"))
                .forEach(System.out::println);
        double unchanged = time(log, backup);
        List<String> restore = new ArrayList<>(List.of(
                LAUNCHER,
                "restore",
                "--from",
                archive,
                "--to",
                directory.resolve("restored").toString()));
        for (String set : List.of("cfg", "shard0", "shard1", "shard2")) {
            restore.add("--host=" + set + "=127.0.0.1:" + freePort());
        }
        double files = time(log, restore);
        double start = startRestored(log);
        System.out.printf(
                Locale.ROOT,
                "%d MB: backup %.1f s, through the router %.1f s, repeated %.1f s; restore %.1f s, of which %.1f s to start the cluster%n",
                megabytes,
                full,
                network,
                unchanged,
                files + start,
                start);
        return new Seconds(full, files + start);
    }

    /** Runs the commands that the restore printed, and returns the seconds until every shard has replied. */
    private double startRestored(Path log) throws IOException {
        long start = System.nanoTime();
        int port = freePort();
        List<Process> processes = new ArrayList<>();
        try {
            for (String line : Files.readAllLines(log)) {
                if (line.startsWith("  ostraka ")) {
                    String text = line.contains("--port") ? line : line + " --port " + port;
                    List<String> command = new ArrayList<>(List.of(text.strip().split(" ", -1)));
                    command.set(0, LAUNCHER);
                    processes.add(new ProcessBuilder(command)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .redirectError(ProcessBuilder.Redirect.INHERIT)
                            .start());
                }
            }
            try (MongoClient client = MongoClients.create("mongodb://127.0.0.1:" + port)) {
                checkCount(client);
                return (System.nanoTime() - start) / 1e9;
            }
        } finally {
            processes.forEach(process -> process.destroyForcibly().onExit().join());
        }
    }

    private double dump(MongoClient client, Path dump) throws IOException {
        return time(
                dump.resolveSibling("tool.log"),
                List.of(
                        tools.resolve("mongodump").toString(),
                        "--uri",
                        uri(client),
                        "--db",
                        "bench",
                        "--out",
                        dump.toString()));
    }

    private double restore(MongoClient client, Path dump) throws IOException {
        shard(client);
        double seconds = time(
                dump.resolveSibling("tool.log"),
                List.of(
                        tools.resolve("mongorestore").toString(),
                        "--uri",
                        uri(client),
                        "--numInsertionWorkersPerCollection=4",
                        "--dir",
                        dump.toString()));
        checkCount(client);
        return seconds;
    }

    private void checkCount(MongoClient client) {
        long count = collection(client).estimatedDocumentCount();
        if (count != (long) megabytes * DOCUMENTS_PER_MEGABYTE) {
            throw new IllegalStateException("The restored collection has " + count + " documents");
        }
    }

    /** Includes writing the result to disk, which mongodump leaves to the operating system. */
    static double time(Path log, List<String> command) throws IOException {
        sync();
        long start = System.nanoTime();
        if (new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start()
                        .onExit()
                        .join()
                        .exitValue()
                != 0) {
            throw new IOException(command + " failed: " + Files.readString(log));
        }
        sync();
        return (System.nanoTime() - start) / 1e9;
    }

    private static void sync() throws IOException {
        new ProcessBuilder("sync").start().onExit().join();
    }

    private static String uri(MongoClient client) {
        return "mongodb://"
                + client.getClusterDescription().getClusterSettings().getHosts().getFirst();
    }

    private static int freePort() throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return free.getLocalPort();
        }
    }
}
