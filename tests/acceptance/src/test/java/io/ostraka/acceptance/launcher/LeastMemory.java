package io.ostraka.acceptance.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.bson.Document;

/** Checks that a member with the least documented memory has the supported heap, and stays within that memory under load. */
final class LeastMemory {
    private static final int SUPPORTED_HEAP_MEGABYTES = 512;
    private static final int CLIENTS = 4;
    private static final int BATCH = 1_000;

    /** About twice the member's storage cache. */
    private static final int DOCUMENTS = 800_000;

    private LeastMemory() {}

    static int documentedMegabytes() throws IOException {
        return Integer.parseInt(Pattern.compile("Use at least `(\\d+)m`")
                .matcher(Files.readString(Path.of("../../docs/operations/sizing.md")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1));
    }

    static void assertFits(MongoClient client, long pid, int megabytes) throws IOException {
        assertThat(Files.readString(Path.of("/proc/" + pid + "/cmdline")))
                .contains("-Xmx" + SUPPORTED_HEAP_MEGABYTES + "m");
        MongoCollection<Document> events = client.getDatabase("test").getCollection("events");
        inParallel(number -> {
            Random random = new Random(number);
            for (int first = number * BATCH; first < DOCUMENTS; first += CLIENTS * BATCH) {
                events.insertMany(IntStream.range(first, first + BATCH)
                        .mapToObj(id -> event(id, random))
                        .toList());
            }
        });
        events.createIndex(new Document("user", 1));
        List<Document> groups =
                List.of(Document.parse("{$group: {_id: '$text', n: {$sum: 1}}}"), Document.parse("{$count: 'n'}"));
        inParallel(number -> {
            Random random = new Random(number);
            if (number < 2) {
                assertThat(events.aggregate(groups).first()).containsEntry("n", DOCUMENTS);
                return;
            }
            for (int i = 0; i < 1_000; i++) {
                assertThat(events.find(new Document("user", random.nextInt(DOCUMENTS / 100))))
                        .hasSize(100);
            }
        });

        String peak = Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith("VmHWM:"))
                .findFirst()
                .orElseThrow();
        assertThat(Long.parseLong(peak.replaceAll("\\D", "")) >> 10)
                .as("Peak resident megabytes")
                .isLessThanOrEqualTo(megabytes);
    }

    private static Document event(int id, Random random) {
        byte[] text = new byte[750];
        random.nextBytes(text);
        return new Document("_id", id)
                .append("user", id % (DOCUMENTS / 100))
                .append("text", Base64.getEncoder().encodeToString(text));
    }

    private static void inParallel(IntConsumer client) {
        IntStream.range(0, CLIENTS)
                .mapToObj(number -> CompletableFuture.runAsync(() -> client.accept(number), Thread.ofPlatform()::start))
                .toList()
                .forEach(CompletableFuture::join);
    }
}
