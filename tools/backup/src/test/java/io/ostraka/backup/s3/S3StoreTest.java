package io.ostraka.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.backup.archive.ObjectStore;
import io.ostraka.backup.archive.RedoFile;
import io.ostraka.backup.archive.RedoWriter;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.testing.MockS3;
import io.ostraka.testing.MockS3.Reply;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The store's behavior towards a mock of S3. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class S3StoreTest {
    private static final String HEARTBEAT = ObjectStore.LOCK + "\\..*";
    private static final BucketLock.Timing FAST =
            new BucketLock.Timing(Duration.ofMillis(5), Duration.ZERO, Duration.ofMillis(50), 4);

    private final Reporter reporter =
            new Reporter(new PrintWriter(Writer.nullWriter()), new PrintWriter(Writer.nullWriter()), false);
    private MockS3 s3;
    private S3Store store;
    private Bucket bucket;

    @BeforeEach
    void start() throws IOException {
        s3 = new MockS3();
        S3Location location = S3Location.parse(MockS3.URL, Optional.of(s3.endpoint()));
        store = new S3Store(location, Duration.ofMinutes(1), reporter);
        bucket = new Bucket(location, Duration.ofMinutes(1), reporter);
    }

    @AfterEach
    void stop() {
        bucket.close();
        store.close();
        s3.close();
    }

    @Test
    void segmentsAreUploadedAtOnceAndAFailedOneFailsTheSync() throws IOException {
        CountDownLatch arrived = new CountDownLatch(4);
        s3.intercept(request -> {
            if (request.is("PUT", "b/0.redo.*")) {
                arrived.countDown();
                arrived.await();
            }
            return request.is("PUT", "b/0.redo.4000000") ? Reply.error(403, "AccessDenied") : Optional.empty();
        });
        try (var _ = store.lock()) {
            RedoWriter writer = RedoWriter.open(RedoFile.of(store, "b", 0), 0);
            for (int i = 0; i < 4; i++) {
                writer.append(new byte[4_000_000]);
            }
            assertThatThrownBy(writer::sync).hasMessageContaining("AccessDenied");
            writer.abandon();
            assertThat(s3.keys().tailSet("b/").headSet("c"))
                    .containsExactlyInAnyOrder("b/0.redo", "b/0.redo.8000000", "b/0.redo.12000000");
        }
    }

    @Test
    void aWriteThatArrivesLateDoesNotReplaceALaterOne() throws IOException {
        try (var _ = store.lock()) {
            // The first late request would create the object, and the second would overwrite it.
            for (int size : new int[] {1, 3}) {
                Future<Runnable> late = s3.delayNextPut("b/0.redo");
                store.writeAll("b/0.redo", new byte[size]);
                store.writeAll("b/0.redo", new byte[size + 1]);
                late.resultNow().run();
                assertThat(store.readAll("b/0.redo")).hasSize(size + 1);
            }
        }
    }

    @Test
    void anObjectIsWrittenAfterAnotherRunHasWrittenOrDeletedIt() throws IOException {
        try (var _ = store.lock()) {
            s3.put("b/positions", new byte[1]);
            store.writeAll("b/positions", new byte[2]);
            assertThat(store.readAll("b/positions")).hasSize(2);
            store.delete(List.of("b/positions"));
            store.writeAll("b/positions", new byte[3]);
            assertThat(store.readAll("b/positions")).hasSize(3);
        }
    }

    @Test
    void reopeningALongLogDeletesLaterSegmentsWithoutListingTheEarlierOnes() throws IOException {
        List<String> kept = List.of("b/0.redo", "b/0.redo.1299", "b/0.redo.5000000000", "b/0.redo.12999000000");
        List<String> stale = List.of("b/0.redo.12999900000", "b/0.redo.13004000000", "b/0.redo.14500000000");
        List<String> prefixes = new CopyOnWriteArrayList<>();
        try (var _ = store.lock()) {
            kept.forEach(key -> s3.put(key, new byte[1]));
            stale.forEach(key -> s3.put(key, new byte[1]));
            s3.intercept(request -> {
                Optional.ofNullable(request.query().get("prefix")).ifPresent(prefixes::add);
                return Optional.empty();
            });
            var _ = RedoWriter.open(RedoFile.of(store, "b", 0), 12_999_900_000L);
        }
        assertThat(s3.keys()).containsAll(kept).doesNotContainAnyElementsOf(stale);
        assertThat(prefixes).isNotEmpty().noneMatch("b/0.redo.5000000000"::startsWith);
    }

    @Test
    void anErrorAfterStatus200IsRetriedOnlyIfItIsTransient() throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        s3.intercept(request -> {
            if (!request.method().equals("POST") || !request.query().containsKey("uploadId")) {
                return Optional.empty();
            }
            if (request.key().equals("denied")) {
                return Reply.error(200, "AccessDenied");
            }
            // The SDK itself makes at most four attempts.
            return attempts.incrementAndGet() <= 4 ? Reply.error(200, "InternalError") : Optional.empty();
        });
        try (var _ = store.lock()) {
            store.writeAll("large", new byte[9 << 20]);
            assertThat(attempts).hasValue(5);
            assertThatThrownBy(() -> store.writeAll("denied", new byte[9 << 20]))
                    .hasMessageContaining("AccessDenied");
        }
    }

    @Test
    void renewalsAreSpreadOverObjectsThatAreDeletedAfterwards() throws InterruptedException {
        Map<String, Integer> writes = new ConcurrentHashMap<>();
        CountDownLatch renewed = new CountDownLatch(20);
        s3.intercept(request -> {
            if (request.method().equals("PUT")) {
                writes.merge(request.key(), 1, Integer::sum);
                renewed.countDown();
            }
            return Optional.empty();
        });
        try (BucketLock lock = new BucketLock(bucket, FAST)) {
            lock.acquire(reporter);
            renewed.await();
        }
        int total = writes.values().stream().mapToInt(Integer::intValue).sum();
        assertThat(writes.remove(ObjectStore.LOCK)).isLessThanOrEqualTo(total / FAST.heartbeatsPerObject() + 2);
        assertThat(writes.values()).allMatch(count -> count < FAST.heartbeatsPerObject());
        assertThat(s3.keys()).containsExactly(ObjectStore.LOCK);
    }

    @Test
    void heartbeatsKeepTheLockAndItIsTakenOverWhenTheyStop() throws IOException {
        var slow = new BucketLock.Timing(Duration.ofMillis(5), Duration.ZERO, Duration.ofMinutes(1), 1 << 30);
        try (BucketLock holder = new BucketLock(bucket, slow);
                BucketLock refused = new BucketLock(bucket, slow);
                BucketLock successor = new BucketLock(bucket, FAST)) {
            holder.acquire(reporter);
            assertThatThrownBy(() -> refused.acquire(reporter)).hasMessageContaining("Another backup");

            Semaphore failed = new Semaphore(0);
            s3.intercept(request -> {
                if (!request.is("PUT", HEARTBEAT)) {
                    return Optional.empty();
                }
                failed.release();
                return Reply.error(403, "AccessDenied");
            });
            failed.acquireUninterruptibly();
            successor.acquire(reporter);
            s3.intercept(_ -> Optional.empty());
            assertThatThrownBy(() -> holder.check(bucket.client())).hasMessageContaining("Another backup");
            successor.check(bucket.client());
        }
    }

    @Test
    void anArchivedLockIsFree() throws IOException {
        s3.put(ObjectStore.LOCK, "killed 1".getBytes(StandardCharsets.UTF_8));
        s3.transition(ObjectStore.LOCK, "GLACIER", false);
        store.lock().close();
        assertThat(s3.storageClass(ObjectStore.LOCK)).isEqualTo("STANDARD");
    }
}
