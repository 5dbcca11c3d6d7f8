package io.ostraka.sharding.stats;

import io.ostraka.core.placement.Namespace;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** What a shard has counted since its process began. Safe for many threads. */
public final class ShardCounters {
    private final Map<ShardCount, LongAdder> counts = new EnumMap<>(ShardCount.class);

    private record Waits(LongAdder reads, LongAdder writes) {}

    private final Map<Namespace, Waits> reshardings = new ConcurrentHashMap<>();
    private volatile long lastBlockedMillis;

    public ShardCounters() {
        for (ShardCount count : ShardCount.values()) {
            counts.put(count, new LongAdder());
        }
    }

    public void add(ShardCount count, long more) {
        counts.get(count).add(more);
    }

    public void increment(ShardCount count) {
        add(count, 1);
    }

    /** A resharding of a collection begins to have documents from here. Asked again it changes nothing. */
    public void reshards(Namespace namespace) {
        Waits unused = reshardings.computeIfAbsent(namespace, _ -> new Waits(new LongAdder(), new LongAdder()));
    }

    /** It has ended. */
    public void reshardsNoMore(Namespace namespace) {
        reshardings.remove(namespace);
    }

    /** A collection has been resharded, and writers waited so long until its copy was in its place. */
    public void reshardingBlocked(long millis) {
        lastBlockedMillis = millis;
    }

    /** Somebody has to wait for a collection that is being handed over. Counts only for a resharding. */
    public void waits(Namespace namespace, boolean write) {
        Waits waits = reshardings.get(namespace);
        if (waits != null) {
            (write ? waits.writes : waits.reads).increment();
        }
    }

    /** Who has waited for the resharding of a collection that runs: {@code {countReadsDuringCriticalSection, countWrites…}}. */
    public BsonDocument waits(Namespace namespace) {
        return shown(Optional.ofNullable(reshardings.get(namespace)).stream().toList());
    }

    private static BsonDocument shown(Collection<Waits> all) {
        return new BsonDocument(
                        "countReadsDuringCriticalSection",
                        new BsonInt64(
                                all.stream().mapToLong(each -> each.reads.sum()).sum()))
                .append(
                        "countWritesDuringCriticalSection",
                        new BsonInt64(all.stream()
                                .mapToLong(each -> each.writes.sum())
                                .sum()));
    }

    public BsonDocument toBson() {
        BsonDocument shown = new BsonDocument();
        counts.forEach((count, sum) -> shown.append(count.shown(), new BsonInt64(sum.sum())));
        return shown.append(
                "resharding",
                new BsonDocument("active", shown(reshardings.values()))
                        .append("lastWritesBlockedMillis", new BsonInt64(lastBlockedMillis)));
    }
}
