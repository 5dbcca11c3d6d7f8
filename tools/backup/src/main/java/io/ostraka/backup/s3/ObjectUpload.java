package io.ostraka.backup.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/** Uploads one object from a buffer of one part. The object appears only at {@link #commit}. */
@NullMarked
final class ObjectUpload extends OutputStream {
    /** Above S3's minimum of 5 MB, and within one region of the heap. */
    private static final int PART_BYTES = 8_000_000;

    private static final int MAX_PARTS = 10_000;

    private final Bucket bucket;
    private final String name;
    private final long size;
    private final byte[] buffer;
    private final List<CompletedPart> parts = new ArrayList<>();
    private int filled;
    private @Nullable String uploadId;

    ObjectUpload(Bucket bucket, String name, long size) {
        this.bucket = bucket;
        this.name = name;
        this.size = size;
        buffer = new byte[(int) Math.clamp(size, 1, Math.max(PART_BYTES, Math.ceilDiv(size, MAX_PARTS)))];
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        int done = 0;
        while (done < length) {
            if (filled == buffer.length) {
                sendPart();
            }
            int count = Math.min(length - done, buffer.length - filled);
            System.arraycopy(bytes, offset + done, buffer, filled, count);
            filled += count;
            done += count;
        }
    }

    private void sendPart() {
        if (uploadId == null) {
            uploadId = bucket.run(
                            "write",
                            name,
                            client -> client.createMultipartUpload(
                                    request -> request.bucket(bucket.name()).key(bucket.key(name))))
                    .uploadId();
        }
        int number = parts.size() + 1;
        String tag = bucket.run(
                        "write",
                        name,
                        client -> client.uploadPart(
                                UploadPartRequest.builder()
                                        .bucket(bucket.name())
                                        .key(bucket.key(name))
                                        .uploadId(uploadId)
                                        .partNumber(number)
                                        .contentMD5(Bucket.contentMd5(buffer, filled))
                                        .build(),
                                body()))
                .eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        filled = 0;
    }

    private RequestBody body() {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(buffer, 0, filled), filled, "application/octet-stream");
    }

    void commit(BucketLock lock, ConditionalWriter writer) throws IOException {
        if (uploadId == null) {
            writer.put(name, Bucket.contentMd5(buffer, filled), body());
            return;
        }
        sendPart();
        // An upload completes only once, so a late repetition of this request cannot overwrite anything.
        bucket.run("write", name, client -> {
            lock.check(client);
            try {
                return client.completeMultipartUpload(request -> request.bucket(bucket.name())
                        .key(bucket.key(name))
                        .uploadId(uploadId)
                        .multipartUpload(upload -> upload.parts(parts)));
            } catch (S3Exception e) {
                // An attempt whose reply was lost may have completed the upload.
                if ("NoSuchUpload".equals(e.awsErrorDetails().errorCode())
                        && client.headObject(request ->
                                                request.bucket(bucket.name()).key(bucket.key(name)))
                                        .contentLength()
                                == size) {
                    return true;
                }
                throw e;
            }
        });
        uploadId = null;
    }

    void abortUnlessCommitted() {
        try {
            if (uploadId != null) {
                bucket.client()
                        .abortMultipartUpload(request -> request.bucket(bucket.name())
                                .key(bucket.key(name))
                                .uploadId(uploadId));
            }
        } catch (SdkException | UncheckedIOException unreachable) {
            // The next backup aborts it.
        }
    }
}
