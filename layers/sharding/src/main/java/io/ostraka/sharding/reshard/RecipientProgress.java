package io.ostraka.sharding.reshard;

import io.ostraka.core.time.Clock;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardReceiveRequest;
import io.ostraka.sharding.reshard.RemainingTime.Step;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Describes a recipient's progress for {@code $currentOp}, from the clone to the end of the verification. Thread-safe. */
@NullMarked
final class RecipientProgress {
    private final ReshardReceiveRequest request;
    private final List<ReshardStream> streams;
    private final SortedClone sorted;
    private final LongSupplier copyFileBytes;
    private final Clock clock;
    private final long startNanos;
    /** The documents that the copy held before this operation, apart from those that {@link #sorted} counts. */
    private final long earlierBytes;

    RecipientProgress(
            ReshardReceiveRequest request,
            List<ReshardStream> streams,
            SortedClone sorted,
            long storedBytes,
            LongSupplier copyFileBytes,
            Clock clock) {
        this.request = request;
        this.streams = streams;
        this.sorted = sorted;
        this.copyFileBytes = copyFileBytes;
        this.clock = clock;
        startNanos = clock.nanos();
        earlierBytes = Math.max(0, storedBytes - sorted.written().bytes());
    }

    private long sum(ToLongFunction<CopyCounts> count) {
        return streams.stream().map(ReshardStream::counts).mapToLong(count).sum();
    }

    /** The counts omit what an earlier primary copied. */
    BsonDocument toBson(Optional<StepMeter> verified, boolean caughtUp) {
        boolean cloned = streams.stream().allMatch(ReshardStream::isCloned);
        long copied = sum(CopyCounts::bytes) + sorted.written().bytes();
        long copyFiles = copyFileBytes.getAsLong();
        long disk = copyFiles + sorted.temporaryBytes();
        return new BsonDocument("recipientState", new BsonString(cloned ? "applying" : "cloning"))
                .append("msg", new BsonString(step(cloned, verified.isPresent())))
                .append("remainingOperationTimeEstimatedSecs", new BsonInt64(secondsLeft(cloned, verified, caughtUp)))
                .append("approxDocumentsToCopy", new BsonInt64(request.documents()))
                .append(
                        "documentsCopied",
                        new BsonInt64(
                                sum(CopyCounts::documents) + sorted.written().documents()))
                .append("approxBytesToCopy", new BsonInt64(request.bytes()))
                .append(
                        "bytesFetched",
                        new BsonInt64(sum(CopyCounts::bytes) + sorted.fetched().bytes()))
                .append("bytesCopied", new BsonInt64(copied))
                .append("diskBytesUsed", new BsonInt64(disk))
                .append(
                        "peakDiskBytesEstimated",
                        new BsonInt64(cloned ? disk : Math.max(disk, peakDiskBytes(copyFiles, earlierBytes + copied))))
                .append("insertsApplied", new BsonInt64(sum(CopyCounts::inserts)))
                .append("updatesApplied", new BsonInt64(sum(CopyCounts::updates)))
                .append("deletesApplied", new BsonInt64(sum(CopyCounts::deletes)));
    }

    private boolean isFetching() {
        return sorted.isSorting() && sorted.bytesToWrite().isEmpty();
    }

    private String step(boolean cloned, boolean verifying) {
        if (cloned) {
            return verifying ? "verifying the copy" : "applying later writes";
        }
        return isFetching() ? "fetching and sorting documents" : "writing documents";
    }

    /** Extrapolates the files that are growing. The temporary ones shrink as the copy grows. */
    private long peakDiskBytes(long copyFiles, long storedBytes) {
        long files = isFetching() ? sorted.temporaryBytes() : copyFiles;
        long documents = isFetching() ? sorted.fetched().bytes() : storedBytes;
        return files == 0 || documents == 0
                ? request.bytes()
                : Math.round((double) files * (double) request.bytes() / (double) documents);
    }

    /** Returns -1 while it is unknown, and 0 only for a retained layout that has nothing to do. */
    private long secondsLeft(boolean cloned, Optional<StepMeter> verified, boolean caughtUp) {
        if (request.plan().isRevert() && verified.isEmpty()) {
            return 0;
        }
        RemainingTime time = new RemainingTime();
        addClone(time, cloned);
        StepMeter scan = verified.orElseGet(() -> new StepMeter(clock));
        // When this shard's scan has ended, a larger one is assumed to go on at the same speed.
        double elsewhere = scan.seconds() > 0 ? (double) scan.bytes() * scan.idleSeconds() / scan.seconds() : 0;
        time.add(Step.VERIFY, scan.bytes(), scan.seconds(), longestScanBytes() - scan.bytes() - Math.round(elsewhere));
        OptionalDouble seconds = time.seconds();
        OptionalDouble catchUp = cloned && !caughtUp ? catchUpSeconds() : OptionalDouble.of(0);
        return seconds.isEmpty() || catchUp.isEmpty()
                ? -1
                : Math.max(1, (long) Math.ceil(seconds.getAsDouble() + catchUp.getAsDouble()));
    }

    private void addClone(RemainingTime time, boolean cloned) {
        StepMeter fetched = sorted.fetched();
        StepMeter written = sorted.written();
        long missing = request.bytes() - earlierBytes;
        boolean sorting = sorted.isSorting();
        time.add(Step.FETCH, fetched.bytes(), fetched.seconds(), isFetching() ? request.bytes() - fetched.bytes() : 0);
        time.add(
                Step.WRITE_SORTED,
                written.bytes(),
                written.seconds(),
                sorting ? sorted.bytesToWrite().orElse(missing) - written.bytes() : 0);
        long unsorted = sum(CopyCounts::bytes);
        if (!sorting && !sorted.isComplete()) {
            long end = cloned
                    ? streams.stream()
                            .mapToLong(ReshardStream::clonedNanos)
                            .max()
                            .orElseThrow()
                    : clock.nanos();
            time.add(
                    Step.FETCH_AND_WRITE,
                    unsorted,
                    (double) (end - startNanos) / 1e9,
                    cloned ? 0 : missing - written.bytes() - unsorted);
        }
    }

    private OptionalDouble catchUpSeconds() {
        List<OptionalDouble> each =
                streams.stream().map(ReshardStream::catchUpSeconds).toList();
        return each.stream().anyMatch(OptionalDouble::isEmpty)
                ? OptionalDouble.empty()
                : each.stream().mapToDouble(OptionalDouble::getAsDouble).max();
    }

    /** Each shard verifies its parts of both collections, and the recipients' parts are about equal. */
    private long longestScanBytes() {
        List<?> recipients = request.plan().recipients();
        return request.donors().stream()
                .mapToLong(donor -> donor.bytes() + (recipients.contains(donor.shard()) ? request.bytes() : 0))
                .reduce(request.bytes(), Math::max);
    }
}
