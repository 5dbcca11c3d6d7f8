package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a group's watchers and other reactions in order, on one thread, so that Ratis's threads never wait for them. */
@NullMarked
final class GroupEvents {
    private static final Logger LOG = LoggerFactory.getLogger(GroupEvents.class);

    private final String name;
    private final ExecutorService thread;
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();

    GroupEvents(String name) {
        this.name = name;
        // Events after the shutdown are dropped.
        thread = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().daemon().name("raft-events-" + name).factory(),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    void watch(Runnable changed) {
        watchers.add(changed);
        execute(changed);
    }

    void notifyWatchers() {
        execute(() -> watchers.forEach(Runnable::run));
    }

    void execute(Runnable action) {
        thread.execute(() -> {
            try {
                action.run();
            } catch (RuntimeException e) {
                LogEvent.log(LOG.atWarn(), 20_000_031, "Handling an event of replica set {replicaSet} failed", name, e);
            }
        });
    }

    boolean isClosed() {
        return thread.isShutdown();
    }

    /** Accepts no more events. Those that are queued still run. */
    void close() {
        thread.shutdown();
    }
}
