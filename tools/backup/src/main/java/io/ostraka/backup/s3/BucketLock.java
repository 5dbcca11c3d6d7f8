package io.ostraka.backup.s3;

import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.ObjectStore;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Excludes a second writer. The holder keeps changing the lock object with conditional writes, and another process takes over
 * an object that it has seen unchanged for a while. No clocks are compared. Thread-safe.
 */
@NullMarked
final class BucketLock implements Closeable {
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(3);
    private static final Duration VALIDITY = Duration.ofSeconds(10);
    private static final Duration TAKEOVER_DELAY = Duration.ofSeconds(30);

    /** The text is empty if the lock is free, and the tag is null if the object does not exist. */
    private record State(String text, @Nullable String tag) {}

    private final Bucket bucket;
    private final String owner = Ids.system().uuid().toString();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private volatile long validUntilNanos = Clock.SYSTEM.nanos();
    private long renewals;

    BucketLock(Bucket bucket) {
        this.bucket = bucket;
    }

    void acquire(Reporter reporter) {
        State found = bucket.run("read", ObjectStore.LOCK, this::read);
        if (!found.text().isEmpty()) {
            reporter.warn("Waiting up to " + TAKEOVER_DELAY.toSeconds()
                    + " seconds for the lock of an earlier backup to expire");
            Deadline takeover = Deadline.in(Clock.SYSTEM, TAKEOVER_DELAY.toMillis());
            while (!takeover.hasPassed() && found.equals(bucket.run("read", ObjectStore.LOCK, this::read))) {
                Clock.SYSTEM.pause(RENEWAL_INTERVAL.toNanos());
            }
        }
        bucket.run("write", ObjectStore.LOCK, client -> {
            renew(client, state -> state.equals(found) || state.text().isEmpty() || isOwn(state));
            return true;
        });
        Thread.ofPlatform().daemon().name("backup-lock").start(this::renewUntilReleased);
    }

    /** Throws if another process has taken over. Call it before each attempt to change an object. */
    void check(S3Client client) throws IOException {
        if (Clock.SYSTEM.nanos() - validUntilNanos >= 0) {
            renew(client, this::isOwn);
        }
    }

    private void renewUntilReleased() {
        try {
            while (!Clock.SYSTEM.await(released, RENEWAL_INTERVAL.toNanos())) {
                try {
                    renew(bucket.client(), this::isOwn);
                } catch (IOException | UncheckedIOException | SdkException | BackupException e) {
                    validUntilNanos = Clock.SYSTEM.nanos(); // The next write retries or reports the failure.
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void renew(S3Client client, Predicate<State> replaceable) throws IOException {
        if (released.isDone()) {
            throw new BackupException("The lock of " + bucket.url("") + " was released");
        }
        long started = Clock.SYSTEM.nanos();
        State state = read(client);
        if (!replaceable.test(state)) {
            throw new BackupException("Another backup is writing to " + bucket.url(""));
        }
        replace(client, state, owner + " " + ++renewals);
        validUntilNanos = started + VALIDITY.toNanos();
    }

    private boolean isOwn(State state) {
        return state.text().startsWith(owner);
    }

    private State read(S3Client client) {
        try {
            var reply = client.getObjectAsBytes(
                    request -> request.bucket(bucket.name()).key(bucket.key(ObjectStore.LOCK)));
            return new State(
                    new String(reply.asByteArray(), StandardCharsets.UTF_8),
                    reply.response().eTag());
        } catch (NoSuchKeyException e) {
            return new State("", null);
        }
    }

    private void replace(S3Client client, State expected, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        String md5 = Bucket.contentMd5(body, body.length);
        try {
            client.putObject(
                    request -> request.bucket(bucket.name())
                            .key(bucket.key(ObjectStore.LOCK))
                            .contentMD5(md5)
                            .ifMatch(expected.tag())
                            .ifNoneMatch(expected.tag() == null ? "*" : null),
                    RequestBody.fromString(text));
        } catch (S3Exception e) {
            if (e.statusCode() == HttpURLConnection.HTTP_PRECON_FAILED
                    || e.statusCode() == HttpURLConnection.HTTP_CONFLICT) {
                // The change may be this process's own, if its reply was lost. The retry reads the owner.
                throw new IOException("the lock changed during its renewal", e);
            }
            throw e;
        }
    }

    @Override
    public synchronized void close() {
        released.complete(true);
        try {
            State state = read(bucket.client());
            if (isOwn(state)) {
                replace(bucket.client(), state, "");
            }
        } catch (IOException | UncheckedIOException | SdkException unreachable) {
            // The lock expires by itself.
        }
    }
}
