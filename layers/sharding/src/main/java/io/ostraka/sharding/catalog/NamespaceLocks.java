package io.ostraka.sharding.catalog;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** One reentrant lock per name, kept only while a thread holds it or waits for it. */
final class NamespaceLocks {
    private record Entry(ReentrantLock lock, int users) {}

    private final Map<String, Entry> locks = new ConcurrentHashMap<>();

    <T> T with(String name, Supplier<T> body) {
        ReentrantLock lock = locks.merge(
                        name, new Entry(new ReentrantLock(), 1), (old, _) -> new Entry(old.lock, old.users + 1))
                .lock;
        lock.lock();
        try {
            return body.get();
        } finally {
            lock.unlock();
            locks.computeIfPresent(name, (_, old) -> old.users == 1 ? null : new Entry(old.lock, old.users - 1));
        }
    }

    int size() {
        return locks.size();
    }
}
