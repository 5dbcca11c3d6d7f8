package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static io.ostraka.acceptance.recovery.ReplicaSets.hash;
import static io.ostraka.acceptance.recovery.ReplicaSets.reconfigure;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds a member to a large replica set while a client writes 10 MB/s. {@code -Dsync.megabytes} sets the size. */
@Tag("long")
class InitialSyncTest {
    @TempDir
    Path root;

    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void completesUnderWritesWithOneTransfer() throws Exception {
        int megabytes = Integer.getInteger("sync.megabytes", TestSize.ofLong(1_024, 10_240));
        try (Mongod loader = new Mongod(root.resolve("a"), "--oplogSize", "64").start("-XX:TieredStopAtLevel=4")) {
            for (int i = 0; i < megabytes; i++) {
                insertMegabyte(loader.client());
            }
        }
        try (Mongod primary = new Mongod(root.resolve("a"), "--replSet", "rs", "--oplogSize", "64")
                        .start("-XX:TieredStopAtLevel=4");
                Mongod added = new Mongod(root.resolve("b"), "--replSet", "rs").start("-XX:TieredStopAtLevel=4")) {
            CompletableFuture<Void> sync = CompletableFuture.runAsync(
                    () -> reconfigure(primary.client(), 2, primary.address(), added.address()));
            Awaiting.await(() -> primary.process().output().contains("Sending the checkpoint"));
            long start = System.nanoTime();
            AtomicInteger written = new AtomicInteger();
            Awaiting.await(Duration.ofHours(1), () -> {
                while (!sync.isDone() && written.get() < (System.nanoTime() - start) / 100_000_000) {
                    insertMegabyte(primary.client());
                    written.incrementAndGet();
                }
                return sync.isDone();
            });
            sync.join();
            System.out.println("Synced " + megabytes + " MB in " + (System.nanoTime() - start) / 1_000_000_000
                    + " s while " + written + " MB were written");
            Awaiting.await(
                    Duration.ofMinutes(10),
                    () -> new Admin(added.client()).run("{hello: 1}").getBoolean("secondary")
                            && data(added.client()).estimatedDocumentCount() == 32L * (megabytes + written.get()));
            assertThat(hash(added.client())).isEqualTo(hash(primary.client()));
            assertThat(primary.process().output()).containsOnlyOnce("Sending the checkpoint");
        }
    }

    /** Random bytes do not compress, so the size on disk is the size inserted. */
    private void insertMegabyte(MongoClient client) {
        data(client)
                .insertMany(Stream.generate(() -> {
                            byte[] bytes = new byte[32 << 10];
                            random.nextBytes(bytes);
                            return new Document("payload", bytes);
                        })
                        .limit(32)
                        .toList());
    }
}
