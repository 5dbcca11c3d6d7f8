package io.ostraka.bench.micro;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.router.gather.MergeOrder;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.remote.Threads;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** Sorted batches of three shards become one stream of documents of 1 KB, as on a router; time for one document. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(1)
public class MergeBench {
    private static final int SHARDS = 3;
    private static final int OF_EACH = 1_000;

    private final Threads threads = new Threads();
    private final Operation operation = Operation.ofProcess("find", "bench", Deadline.never(Clock.SYSTEM));
    private final MergeOrder order =
            MergeOrder.by(SortPattern.parse(RawDocument.of(BsonDocument.parse("{n: 1, _id: 1}"))), Collation.SIMPLE);
    private final List<RawDocument> replies = replies();

    private static List<RawDocument> replies() {
        List<RawDocument> replies = new ArrayList<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            RawBuilder reply =
                    new RawBuilder(OF_EACH * 1_100).openDocument("cursor").openArray("firstBatch");
            for (int i = 0; i < OF_EACH; i++) {
                reply.openDocument(Integer.toString(i))
                        .put("_id", i * SHARDS + shard)
                        .put("pad", "x".repeat(950))
                        .put("n", i / 10)
                        .close();
            }
            replies.add(reply.close()
                    .put("id", 0L)
                    .put("ns", "bench.things")
                    .close()
                    .build());
        }
        return replies;
    }

    @Benchmark
    @OperationsPerInvocation(SHARDS * OF_EACH)
    public int mergeOfSortedStreams() {
        List<ShardCursor> cursors = new ArrayList<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            // All is in the first batches: nobody is asked for more.
            cursors.add(new ShardCursor(
                    new ShardId("shard" + shard),
                    null,
                    new MemberReply("shard" + shard + ":1", true, replies.get(shard))));
        }
        MergedCursor.Shape sorted = new MergedCursor.Shape(Optional.of(order), 0, 0, UnaryOperator.identity(), false);
        int bytes = 0;
        try (MergedCursor merged = new MergedCursor(cursors, sorted, threads, Clock.SYSTEM)) {
            RawDocument next;
            while ((next = merged.take(operation)) != null) {
                bytes += next.size();
            }
        }
        return bytes;
    }

    @TearDown
    public void close() {
        threads.close();
    }
}
