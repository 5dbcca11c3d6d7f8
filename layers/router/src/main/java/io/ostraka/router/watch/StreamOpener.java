package io.ostraka.router.watch;

import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ReadTimes;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Opens the change streams of a router. Thread-safe. */
@NullMarked
public final class StreamOpener {
    private final ClusterServices services;
    private final MemberPollers pollers;

    public StreamOpener(ClusterServices services) {
        this.services = services;
        pollers = new MemberPollers(services.threads(), services.clock(), services.ids());
    }

    public OpenCursor open(StreamSpec spec, Operation operation) {
        ReadTimes times = services.gather().times();
        BsonTimestamp seen = times.afterClient(operation);
        Optional<ResumeToken> given = spec.stage().start();
        if (given.filter(token -> token.kind() != ResumeToken.Kind.HIGH_WATER
                        && token.shard().isEmpty())
                .isPresent()) {
            throw ErrorCode.INVALID_RESUME_TOKEN.because(
                    "Bad resume token: it is from a replica set, not from this sharded cluster. Use startAtOperationTime.");
        }
        StreamRouting routing = new StreamRouting(services, spec.stage(), spec.condition(), operation);
        Optional<StreamTarget> target = routing.target(operation);
        Optional<BsonTimestamp> now = given.isPresent()
                ? Optional.empty()
                : Optional.of(times.streamStart(seen, target.map(StreamTarget::shards), operation));
        ResumeToken start =
                given.orElseGet(() -> ResumeToken.highWater(now.orElseThrow().getValue()));
        FeedFactory factory = new FeedFactory(services, pollers, routing, spec, operation);
        return new ClusterStream(
                FeedSet.open(factory, routing, target, start, now, operation), spec, start, services.time());
    }

    /** Returns the shards that the stream reads once it has caught up. */
    public Set<ShardId> shards(StreamSpec spec, Operation operation) {
        return new StreamRouting(services, spec.stage(), spec.condition(), operation)
                .target(operation)
                .map(StreamTarget::shards)
                .orElseGet(() -> new TreeSet<>(services.shards().all(operation)));
    }
}
