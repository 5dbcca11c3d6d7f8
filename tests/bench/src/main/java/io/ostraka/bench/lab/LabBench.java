package io.ostraka.bench.lab;

import io.ostraka.lab.cli.LabCommand;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Times the lab as a whole process with a 1 GB heap, on generated JSON files. */
@NullMarked
public final class LabBench {
    private static final int PROJECTS = 2_000;
    private static final int LARGE_DOCUMENT_BYTES = 1_000;
    private static final List<String> KEYS = Stream.of("projectId", "userId", "server", "time")
            .flatMap(field -> Stream.of(
                            "{%s: 1}",
                            "{%s: 'hashed'}", "{%s: 1, _id: 1}", "{%s: 'hashed', _id: 1}", "{%s: 1, _id: 'hashed'}")
                    .map(pattern -> pattern.replace("%s", field)))
            .toList();

    private LabBench() {}

    /** Ranks 20 keys on the given number of documents and half as many queries. */
    public static void candidates(int documents) throws IOException, InterruptedException {
        run(documents, 0, documents / 2, KEYS);
    }

    /** Streams a file of about the given size and ranks two keys. */
    public static void largeFile(int megabytes) throws IOException, InterruptedException {
        run(
                ((long) megabytes << 20) / LARGE_DOCUMENT_BYTES,
                LARGE_DOCUMENT_BYTES,
                1_000,
                List.of(KEYS.get(0), KEYS.get(2)));
    }

    private static void run(long documents, int lineBytes, int queries, List<String> keys)
            throws IOException, InterruptedException {
        Path documentFile = Files.createTempFile("ostraka-documents", ".json");
        Path queryFile = Files.createTempFile("ostraka-queries", ".json");
        documentFile.toFile().deleteOnExit();
        queryFile.toFile().deleteOnExit();
        SplittableRandom random = new SplittableRandom(1);
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(documentFile), 1 << 20)) {
            for (long i = 0; i < documents; i++) {
                out.write(document(i, lineBytes, random).getBytes(StandardCharsets.UTF_8));
            }
        }
        Files.write(
                queryFile,
                IntStream.range(0, queries)
                        .mapToObj(i -> query(i, documents, random))
                        .toList());
        List<String> command = new ArrayList<>(List.of("--documents=" + documentFile, "--queries=" + queryFile));
        keys.forEach(key -> command.add("--key=" + key));

        long start = System.nanoTime();
        Document report = lab(command);
        double seconds = (System.nanoTime() - start) / 1e9;
        List<Document> ranked = report.getList("candidates", Document.class);
        if (ranked.size() != keys.size()
                || total(report, "documents") != documents
                || total(report, "queries") != queries) {
            throw new IllegalStateException("the report does not cover the whole input");
        }
        System.out.printf(
                Locale.ROOT,
                "%d keys, %,d documents (%,d MB), %,d queries, 1 GB heap: %.1f s; best key %s%n",
                keys.size(),
                documents,
                Files.size(documentFile) >> 20,
                queries,
                seconds,
                ranked.getFirst().get("key", Document.class).toJson());
    }

    /** Plans a database whose collections have 50,000 documents and 5,000 queries each, and are joined in threes. */
    public static void database(int collections) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("ostraka-database");
        directory.toFile().deleteOnExit();
        SplittableRandom random = new SplittableRandom(1);
        List<String> log = new ArrayList<>();
        for (int collection = 0; collection < collections; collection++) {
            String name = "c" + collection;
            Files.writeString(
                            directory.resolve(name + ".json"),
                            IntStream.range(0, 50_000)
                                    .mapToObj(i -> document(i, 300, random))
                                    .collect(Collectors.joining()))
                    .toFile()
                    .deleteOnExit();
            for (int i = 0; i < 5_000; i++) {
                log.add(
                        collection % 3 > 0 && i % 7 == 0
                                ? "{aggregate: 'c" + (collection - 1) + "', pipeline: [{$match: {projectId: "
                                        + random.nextInt(PROJECTS) + "}}, {$lookup: {from: '" + name
                                        + "', localField: 'projectId', foreignField: 'projectId', as: 'j'}}]}"
                                : query(i, 50_000, random).replace("events", name));
            }
        }
        Path logFile = Files.write(directory.resolve("queries.log"), log);
        logFile.toFile().deleteOnExit();
        long start = System.nanoTime();
        List<Document> planned = lab(List.of("--database=app", "--dump=" + directory, "--queries=" + logFile))
                .getList("collections", Document.class);
        System.out.printf(
                Locale.ROOT,
                "%d collections, %d sharded, 1 GB heap: %.1f s%n",
                planned.size(),
                planned.stream().filter(each -> each.getBoolean("shard")).count(),
                (System.nanoTime() - start) / 1e9);
    }

    private static Document lab(List<String> arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:+UseCompactObjectHeaders",
                "-cp",
                System.getProperty("java.class.path"),
                LabCommand.class.getName(),
                "--json",
                "--shards=8",
                "--size=500GB"));
        command.addAll(arguments);
        Process lab = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(lab.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (lab.waitFor() != 0) {
            throw new IllegalStateException("the lab exited with code " + lab.exitValue());
        }
        return Document.parse(output);
    }

    private static long total(Document report, String section) {
        return report.getEmbedded(List.of(section, "total"), Number.class).longValue();
    }

    private static String document(long number, int lineBytes, SplittableRandom random) {
        String fields = "{\"_id\":{\"$oid\":\"67000000" + HexFormat.of().toHexDigits(number) + "\"},\"projectId\":"
                + random.nextInt(PROJECTS) + ",\"userId\":" + random.nextInt(50_000) + ",\"server\":\"web"
                + random.nextInt(12) + "\",\"time\":{\"$date\":" + number * 1_000
                + "},\"tags\":[\"a\",\"b\"],\"text\":\"";
        return fields + "x".repeat(Math.max(0, lineBytes - fields.length() - 3)) + "\"}\n";
    }

    private static String query(int number, long documents, SplittableRandom random) {
        String since = ", time: {$gte: {$date: " + random.nextLong(documents) * 1_000 + "}}";
        String filter = switch (number % 10) {
            case 0 -> "server: 'web" + random.nextInt(12) + "'" + since;
            case 1, 2 -> "userId: " + random.nextInt(50_000);
            default -> "projectId: " + random.nextInt(PROJECTS) + (number % 2 == 0 ? since : "");
        };
        return "{find: 'events', filter: {" + filter + "}, sort: {time: -1}}";
    }
}
