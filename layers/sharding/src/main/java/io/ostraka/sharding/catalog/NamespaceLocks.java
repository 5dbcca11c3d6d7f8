package io.ostraka.sharding.catalog;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** One reentrant lock per name, kept only while a thread holds it or waits for it. */
final class NamespaceLocks {
    private record Entry(ReentrantLock lock, int users) {}

    private final Map<String, Entry> locks = new ConcurrentHashMap<>();

    <T> T with(String name, Supplier<T> body) {
        return withAll(List.of(name), body);
    }

    /** Takes the locks in the order of their names, which prevents deadlocks. */
    <T> T withAll(List<String> names, Supplier<T> body) {
        List<ReentrantLock> taken = names.stream()
                .sorted()
                .map(name -> locks.merge(
                                name, new Entry(new ReentrantLock(), 1), (old, _) -> new Entry(old.lock, old.users + 1))
                        .lock)
                .toList();
        taken.forEach(ReentrantLock::lock);
        try {
            return body.get();
        } finally {
            taken.forEach(ReentrantLock::unlock);
            names.forEach(name -> locks.computeIfPresent(
                    name, (_, old) -> old.users == 1 ? null : new Entry(old.lock, old.users - 1)));
        }
    }

    int size() {
        return locks.size();
    }
}
