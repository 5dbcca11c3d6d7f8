package io.ostraka.sync.transfer;

import io.ostraka.sync.client.Workers;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** Changes the target's indexes in the background, one change per collection, while the follower continues. Not thread-safe. */
@NullMarked
final class IndexBuilds implements AutoCloseable {
    /** The thread or a cancellation sets {@code claimed}, whichever comes first. */
    private record Build(CompletableFuture<Void> done, AtomicBoolean claimed) {}

    private final ExecutorService pool;
    private final Map<String, Build> running = new TreeMap<>();
    private final Set<String> outdated = new HashSet<>();

    IndexBuilds(int threads) {
        pool = Workers.newPool(threads);
    }

    void start(String namespace, Runnable work) {
        AtomicBoolean claimed = new AtomicBoolean();
        Runnable unlessCanceled = () -> {
            if (claimed.compareAndSet(false, true)) {
                work.run();
            }
        };
        running.put(namespace, new Build(CompletableFuture.runAsync(unlessCanceled, pool), claimed));
    }

    /** Returns the collections whose build has not been collected. */
    Set<String> namespaces() {
        return Collections.unmodifiableSet(running.keySet());
    }

    /** Notes that the source's definition has changed since the build began. */
    void markOutdated(String namespace) {
        outdated.add(namespace);
    }

    /** Reports each finished build, and whether it is outdated. Throws the failure of a build. */
    void collect(BiConsumer<String, Boolean> finished) {
        for (String namespace : List.copyOf(running.keySet())) {
            CompletableFuture<Void> done =
                    Objects.requireNonNull(running.get(namespace)).done();
            if (done.isDone()) {
                running.remove(namespace);
                boolean changed = outdated.remove(namespace);
                Workers.join(done);
                finished.accept(namespace, changed);
            }
        }
    }

    /** Ends a build with {@code interrupt}, and waits for it, because a late command would recreate its collection. */
    void cancel(String namespace, Runnable interrupt) {
        Build build = running.get(namespace);
        if (build != null && !build.claimed().compareAndSet(false, true)) {
            interrupt.run();
            build.done().exceptionally(_ -> null).join();
        }
        running.remove(namespace);
        outdated.remove(namespace);
    }

    /** Waits for the builds that have begun. */
    @Override
    public void close() {
        running.values().forEach(build -> build.claimed().set(true));
        pool.close();
    }
}
