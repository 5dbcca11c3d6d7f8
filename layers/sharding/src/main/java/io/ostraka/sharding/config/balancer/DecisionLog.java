package io.ostraka.sharding.config.balancer;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.balancer.BalancerPolicy;
import io.ostraka.sharding.balancer.HotSpot;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Writes the balancer's decisions to {@code config.changelog}, and keeps the latest for status commands. Thread-safe. */
@NullMarked
final class DecisionLog {
    private static final int MAX_RECENT = 20;
    private static final int MAX_ENTRY_BYTES = 32 << 10;
    private static final long REPEAT_MILLIS = 3_600_000;

    private final ConfigServices services;
    private final Deque<RawDocument> recent = new ConcurrentLinkedDeque<>();
    private final Map<List<Object>, Deadline> reported = new ConcurrentHashMap<>();

    DecisionLog(ConfigServices services) {
        this.services = services;
    }

    static BsonDocument describe(BalancerPolicy.Move move, BsonDocument bounds) {
        return bounds.clone()
                .append("from", new BsonString(move.from().name()))
                .append("to", new BsonString(move.to().name()))
                .append("reason", new BsonString(move.reason().word()))
                .append("estimatedBytes", new BsonInt64(move.bytes()))
                .append("detail", new BsonString(move.detail()));
    }

    static BsonDocument describe(HotSpot spot) {
        return new BsonDocument("ns", new BsonString(spot.namespace().toString()))
                .append("shard", new BsonString(spot.shard().name()))
                .append("reason", new BsonString(spot.reason()))
                .append("detail", new BsonString(spot.detail()));
    }

    void moved(BalancerPolicy.Move move, BsonDocument bounds) {
        log("balancer.move", move.collection().table().namespace(), describe(move, bounds));
    }

    /** Logs a lasting hot spot once an hour. */
    void found(HotSpot spot) {
        reported.values().removeIf(Deadline::hasPassed);
        if (reported.putIfAbsent(
                        List.of(spot.namespace(), spot.shard(), spot.reason()),
                        Deadline.in(services.clock(), REPEAT_MILLIS))
                == null) {
            log("balancer.hotSpot", spot.namespace(), describe(spot));
        }
    }

    private void log(String what, Namespace namespace, BsonDocument details) {
        services.catalog().log(what, namespace.toString(), details);
        RawDocument entry = RawDocument.of(details.clone()
                .append("ns", new BsonString(namespace.toString()))
                .append("time", new BsonDateTime(services.clock().wallMillis())));
        if (entry.size() <= MAX_ENTRY_BYTES) {
            recent.addFirst(entry);
        }
        if (recent.size() > MAX_RECENT) {
            recent.removeLast();
        }
    }

    /** Returns this primary's latest decisions, newest first. */
    List<BsonDocument> recent() {
        return recent.stream().map(RawDocument::toBson).toList();
    }
}
