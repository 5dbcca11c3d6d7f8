package io.ostraka.storage;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Totals the admitted writes of the members in one process, which share a disk. Thread-safe. */
@NullMarked
public final class PendingWrites {
    private record Member(String replicaSet, LongSupplier bytes) {}

    private final Map<Object, Member> members = new ConcurrentHashMap<>();

    public void register(Object member, String replicaSet, LongSupplier bytes) {
        members.put(member, new Member(replicaSet, bytes));
    }

    public void unregister(Object member) {
        members.remove(member);
    }

    /** Counts a replica set's pending writes once for each of its members in this process. */
    public long bytes() {
        Map<String, Long> bySet = new HashMap<>();
        members.values()
                .forEach(member ->
                        bySet.merge(member.replicaSet(), member.bytes().getAsLong(), Math::max));
        return members.values().stream()
                .mapToLong(member -> bySet.getOrDefault(member.replicaSet(), 0L))
                .sum();
    }
}
