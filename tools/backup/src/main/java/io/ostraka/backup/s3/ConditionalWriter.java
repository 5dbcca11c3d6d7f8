package io.ostraka.backup.s3;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Writes each object on the condition that it is still the version that the request was meant to replace. A request that timed
 * out can arrive after a later one, and would otherwise put older content back. Thread-safe.
 */
@NullMarked
final class ConditionalWriter {
    /** Covers the objects that a backup rewrites on each poll. A forgotten tag costs two more requests. */
    private static final int REMEMBERED_TAGS = 4096;

    private static final int MAX_ATTEMPTS = 3;

    private final Bucket bucket;
    private final BucketLock lock;
    private final SequencedMap<String, String> tags = new LinkedHashMap<>();

    ConditionalWriter(Bucket bucket, BucketLock lock) {
        this.bucket = bucket;
        this.lock = lock;
    }

    void put(String name, String md5, RequestBody body) {
        bucket.run("write", name, client -> {
            put(client, name, md5, body);
            return true;
        });
    }

    private void put(S3Client client, String name, String md5, RequestBody body) throws IOException {
        String expected = rememberedTag(name);
        for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
            lock.check(client);
            PutObjectRequest request = PutObjectRequest.builder()
                    .bucket(bucket.name())
                    .key(bucket.key(name))
                    .contentMD5(md5)
                    .ifMatch(expected)
                    .ifNoneMatch(expected == null ? "*" : null)
                    .build();
            try {
                remember(name, client.putObject(request, body).eTag());
                return;
            } catch (S3Exception e) {
                boolean deleted = expected != null && e instanceof NoSuchKeyException;
                if (!deleted && e.statusCode() != HttpURLConnection.HTTP_PRECON_FAILED) {
                    throw e;
                }
            }
            // An earlier run wrote or deleted the object, or an attempt whose reply was lost has succeeded.
            expected = currentTag(client, name);
        }
        throw new IOException("the object changed during each attempt");
    }

    private @Nullable String currentTag(S3Client client, String name) {
        try {
            return client.headObject(request -> request.bucket(bucket.name()).key(bucket.key(name)))
                    .eTag();
        } catch (NoSuchKeyException e) {
            return null;
        }
    }

    private synchronized @Nullable String rememberedTag(String name) {
        return tags.get(name);
    }

    private synchronized void remember(String name, String tag) {
        tags.putLast(name, tag);
        if (tags.size() > REMEMBERED_TAGS) {
            tags.pollFirstEntry();
        }
    }
}
