package io.ostraka.router.gather;

import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The promises of shards that no shard key of a collection changes for a short time; see decision 129. Thread-safe. */
@NullMarked
public final class PromisedKeys {
    public static final long PROMISE_NANOS = TimeUnit.MILLISECONDS.toNanos(FenceRequests.PROMISE_MILLIS);

    /**
     * The promise of all shards of a collection.
     *
     * @param version the placement for which it was given
     * @param terms the term of each shard's primary
     * @param askedNanos when the router sent its requests
     */
    public record Promise(PlacementVersion version, Map<ShardId, Long> terms, long askedNanos) {
        public boolean holdsAt(long nanos) {
            return nanos - askedNanos < PROMISE_NANOS;
        }
    }

    /** In the order of their arrival. */
    private final LinkedHashMap<Namespace, Promise> promises = new LinkedHashMap<>();

    public synchronized void put(Namespace namespace, Promise promise) {
        promises.putLast(namespace, promise);
        while (!promises.firstEntry().getValue().holdsAt(promise.askedNanos())) {
            promises.pollFirstEntry();
        }
    }

    /** Returns a promise that leaves a new write the time to extend it. */
    public synchronized Optional<Promise> find(Namespace namespace, PlacementVersion version, long nowNanos) {
        Promise promise = promises.get(namespace);
        return promise != null && promise.version().equals(version) && promise.holdsAt(nowNanos + PROMISE_NANOS / 2)
                ? Optional.of(promise)
                : Optional.empty();
    }
}
