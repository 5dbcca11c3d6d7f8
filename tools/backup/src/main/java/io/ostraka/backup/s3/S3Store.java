package io.ostraka.backup.s3;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.ObjectStore;
import io.ostraka.backup.archive.Reporter;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.S3Error;

/** Stores objects under a prefix of a bucket. Changing them needs the {@link #lock}. */
@NullMarked
public final class S3Store implements ObjectStore {
    private static final int MAX_KEYS_PER_DELETE = 1000;
    private static final int CONCURRENT_LISTINGS = 16;
    /** Limits the buffers of checkpoint files to 64 MB. Logs and manifests do not wait for them. */
    private static final int CONCURRENT_FILES = 8;

    private final Bucket bucket;
    private final BucketLock lock;
    private final ConditionalWriter writer;
    private final Reporter reporter;
    private final Semaphore fileUploads = new Semaphore(CONCURRENT_FILES, true);

    public S3Store(S3Location location, Duration outageTimeout, Reporter reporter) {
        bucket = new Bucket(location, outageTimeout, reporter);
        lock = new BucketLock(bucket, BucketLock.Timing.DEFAULT);
        writer = new ConditionalWriter(bucket, lock);
        this.reporter = reporter;
    }

    @Override
    public String locate(String name) {
        return bucket.url(name);
    }

    private String nameOf(String key) {
        return key.substring(bucket.key("").length());
    }

    private void forEachPage(String prefix, Consumer<ListObjectsV2Response> visitor) {
        var request = ListObjectsV2Request.builder()
                .bucket(bucket.name())
                .prefix(bucket.key(prefix))
                .delimiter("/");
        ListObjectsV2Response page;
        do {
            page = bucket.run("list", prefix, client -> client.listObjectsV2(request.build()));
            visitor.accept(page);
            request.continuationToken(page.nextContinuationToken());
        } while (page.isTruncated());
    }

    @Override
    public void list(String prefix, ObjLongConsumer<String> visitor) {
        // Web consoles create a directory as an object whose key ends with a slash.
        forEachPage(
                prefix,
                page -> page.contents().stream()
                        .filter(object -> !object.key().endsWith("/"))
                        .forEach(object -> visitor.accept(nameOf(object.key()), object.size())));
    }

    @Override
    public Set<String> archivedObjects(String prefix) {
        Set<String> names = new HashSet<>();
        forEachPage(
                prefix,
                page -> page.contents().stream()
                        .filter(object -> object.storageClass() == ObjectStorageClass.GLACIER
                                || object.storageClass() == ObjectStorageClass.DEEP_ARCHIVE)
                        .forEach(object -> names.add(nameOf(object.key()))));
        return names;
    }

    @Override
    public List<String> directories() {
        List<String> prefixes = new ArrayList<>();
        forEachPage("", page -> page.commonPrefixes().forEach(common -> prefixes.add(nameOf(common.prefix()))));
        return prefixes.stream()
                .gather(Gatherers.mapConcurrent(
                        CONCURRENT_LISTINGS, prefix -> Optional.of(prefix).filter(this::hasObjects)))
                .flatMap(Optional::stream)
                .map(prefix -> prefix.substring(0, prefix.length() - 1))
                .toList();
    }

    /** Stores with real directories, such as SeaweedFS, also list those that have become empty. */
    private boolean hasObjects(String prefix) {
        return bucket.run(
                "list",
                prefix,
                client -> client
                        .listObjectsV2Paginator(request -> request.bucket(bucket.name())
                                .prefix(bucket.key(prefix))
                                .maxKeys(2))
                        .contents()
                        .stream()
                        .anyMatch(object -> !object.key().endsWith("/")));
    }

    @Override
    public InputStream read(String name) throws IOException {
        return new ObjectDownload(bucket, name);
    }

    @Override
    public void write(String name, long size, Content content) throws IOException {
        boolean limited = name.startsWith(Archive.FILES);
        if (limited) {
            fileUploads.acquireUninterruptibly();
        }
        try (ObjectUpload upload = new ObjectUpload(bucket, name, size)) {
            try {
                content.writeTo(upload);
                upload.commit(lock, writer);
            } finally {
                upload.abortUnlessCommitted();
            }
        } finally {
            if (limited) {
                fileUploads.release();
            }
        }
    }

    @Override
    public void delete(List<String> names) {
        names.stream().gather(Gatherers.windowFixed(MAX_KEYS_PER_DELETE)).forEach(this::deleteBatch);
    }

    private void deleteBatch(List<String> names) {
        List<ObjectIdentifier> keys = names.stream()
                .map(name -> ObjectIdentifier.builder().key(bucket.key(name)).build())
                .toList();
        bucket.run("delete", names.getFirst(), client -> {
            lock.check(client);
            // A single delete reports its failure with a status, which shows whether to retry.
            for (S3Error failed : client.deleteObjects(request -> request.bucket(bucket.name())
                            .delete(delete -> delete.objects(keys).quiet(true)))
                    .errors()) {
                client.deleteObject(request -> request.bucket(bucket.name()).key(failed.key()));
            }
            return true;
        });
    }

    @Override
    public void createDirectory(String name) {}

    @Override
    public void deleteDirectory(String name) {
        forEachPage(
                name + "/",
                page -> delete(page.contents().stream()
                        .map(object -> nameOf(object.key()))
                        .toList()));
    }

    @Override
    public Closeable lock() throws IOException {
        if (!exists(LOCK) && hasObjects("")) {
            throw new BackupException(locate("") + " contains other objects. Choose an unused prefix.");
        }
        lock.acquire(reporter);
        try {
            abortAbandonedUploads();
        } catch (UncheckedIOException e) {
            reporter.warn(String.valueOf(e.getMessage()));
        }
        return lock;
    }

    /** The parts that a killed backup uploaded are invisible, but take space. */
    private void abortAbandonedUploads() {
        String files = Archive.FILES + "/";
        bucket.run("abort the unfinished uploads in", files, client -> {
            for (MultipartUpload upload : client.listMultipartUploadsPaginator(
                            request -> request.bucket(bucket.name()).prefix(bucket.key(files)))
                    .uploads()) {
                lock.check(client);
                client.abortMultipartUpload(request ->
                        request.bucket(bucket.name()).key(upload.key()).uploadId(upload.uploadId()));
            }
            return true;
        });
    }

    @Override
    public void close() {
        bucket.close();
    }
}
