package io.ostraka.router.gather;

import io.ostraka.core.bson.Counts;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.routing.Routing;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;

/** To how many shards commands went, since this router was started. Safe for many threads. */
public final class TargetCounters {
    /** Commands that are counted. */
    public enum Kind {
        FIND,
        INSERT,
        UPDATE,
        DELETE,
        AGGREGATE
    }

    private enum Reach {
        ALL("allShards"),
        MANY("manyShards"),
        ONE("oneShard"),
        UNSHARDED("unsharded");

        private final String shown;

        Reach(String shown) {
            this.shown = shown;
        }
    }

    private final Map<Kind, Map<Reach, LongAdder>> counts = new EnumMap<>(Kind.class);

    TargetCounters() {
        for (Kind kind : Kind.values()) {
            Map<Reach, LongAdder> each = new EnumMap<>(Reach.class);
            for (Reach reach : Reach.values()) {
                each.put(reach, new LongAdder());
            }
            counts.put(kind, each);
        }
    }

    /** Counts a command that went to these shards; nothing for one that went nowhere. All shards are those that own chunks. */
    public void count(Kind kind, Routing routing, Set<ShardId> targets) {
        if (!targets.isEmpty()) {
            counts.get(kind).get(reach(routing, targets)).increment();
        }
    }

    private static Reach reach(Routing routing, Set<ShardId> targets) {
        if (!routing.isSharded()) {
            return Reach.UNSHARDED;
        }
        if (targets.size() == 1) {
            return Reach.ONE;
        }
        return targets.containsAll(routing.shards()) ? Reach.ALL : Reach.MANY;
    }

    /** {@code {find: {allShards, manyShards, oneShard, unsharded}, insert: …}}. */
    public BsonDocument toBson() {
        BsonDocument all = new BsonDocument();
        counts.forEach((kind, reaches) -> {
            BsonDocument each = new BsonDocument();
            reaches.forEach((reach, sum) -> each.append(reach.shown, Counts.of(sum.sum())));
            all.append(kind.name().toLowerCase(Locale.ROOT), each);
        });
        return all;
    }
}
