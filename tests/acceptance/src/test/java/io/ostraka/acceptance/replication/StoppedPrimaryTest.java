package io.ostraka.acceptance.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Awaiting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Primaries that are stopped, by the command and by SIGTERM, while clients write: with retryable writes they see no error. */
class StoppedPrimaryTest {
    private static final int WRITERS = 4;

    @TempDir
    Path folder;

    @Test
    @Tag("long")
    void isMissedByNobody() {
        AtomicBoolean enough = new AtomicBoolean();
        AtomicInteger written = new AtomicInteger();
        try (MemberProcesses members = new MemberProcesses(folder, 3);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            members.initiate();
            try (MongoClient client = MongoClients.create(members.connectionString("&retryWrites=true"))) {
                MongoCollection<Document> things = client.getDatabase("d").getCollection("things");
                List<CompletableFuture<Void>> writers = IntStream.range(0, WRITERS)
                        .mapToObj(writer -> CompletableFuture.runAsync(
                                () -> {
                                    while (!enough.get()) {
                                        var unused = things.insertOne(new Document("_id", written.incrementAndGet()));
                                    }
                                },
                                threads))
                        .toList();
                try {
                    for (int round = 0; round < 4; round++) {
                        int before = written.get();
                        Awaiting.await(() -> written.get() > before + 2 * WRITERS
                                || writers.stream().anyMatch(CompletableFuture::isDone));
                        int primary = primary(members);
                        int code = round % 2 == 0 ? members.stop(primary) : shutDown(members, primary);
                        assertThat(code).isZero();
                        members.restart(primary);
                    }
                } finally {
                    enough.set(true);
                }
                writers.forEach(CompletableFuture::join);
                assertThat(things.countDocuments()).isEqualTo(written.get());
            }
        }
    }

    private static int shutDown(MemberProcesses members, int number) {
        try (MongoClient client = MongoClients.create(members.direct(number))) {
            Document unused = client.getDatabase("admin").runCommand(new Document("shutdown", 1));
        }
        return members.await(number);
    }

    private static int primary(MemberProcesses members) {
        List<Integer> found = new ArrayList<>();
        Awaiting.await(() -> {
            for (int i = 0; i < members.count(); i++) {
                try (MongoClient client = MongoClients.create(members.direct(i))) {
                    if (client.getDatabase("admin")
                            .runCommand(new Document("hello", 1))
                            .getBoolean("isWritablePrimary")) {
                        found.add(i);
                        return true;
                    }
                }
            }
            return false;
        });
        return found.getFirst();
    }
}
