package io.ostraka.node.apply;

import io.ostraka.storage.Engine;
import io.ostraka.storage.ReadView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * States of the past, kept for those who read at a cluster time more than once or on several shards. One is taken when it is
 * asked for: at once where it is the present, or by the Applier right before it applies something later. Each lives a minute,
 * longer while somebody reads it. Safe for many threads.
 */
public final class Cuts {
    /** How long, in seconds of cluster time, a state is kept. */
    private static final long WINDOW_SECONDS = 60;

    /** States kept at once; the oldest go first. */
    private static final int MAX = 1_000;

    /** One state. Whoever got it gives it back. */
    public static final class Cut {
        private final ReadView store;
        private final AppliedState state;
        private int users;
        private boolean forgotten;
        private OptionalLong expiresAtNanos = OptionalLong.empty();

        private Cut(ReadView store, AppliedState state) {
            this.store = store;
            this.state = state;
        }

        public ReadView store() {
            return store;
        }

        public AppliedState state() {
            return state;
        }
    }

    private final TreeMap<Long, Cut> kept = new TreeMap<>(Long::compareUnsigned);

    /** Times that are asked for, and by how many. */
    private final Map<Long, Integer> wanted = new HashMap<>();

    private volatile boolean wants;

    Cuts() {}

    /** From now on the Applier takes the state of a time before it leaves it, until {@link #unwant}. */
    public synchronized void want(long time) {
        wanted.merge(time, 1, Integer::sum);
        wants = true;
    }

    public synchronized void unwant(long time) {
        wanted.computeIfPresent(time, (_, askers) -> askers == 1 ? null : askers - 1);
        wants = !wanted.isEmpty();
    }

    /** Whether anybody waits for a state; looked at for every batch. */
    boolean wants() {
        return wants;
    }

    /** The Applier is about to go from a state to a later time. */
    void leaves(AppliedState state, long next, Engine engine) {
        List<Long> due;
        synchronized (this) {
            due = wanted.keySet().stream()
                    .filter(time -> Long.compareUnsigned(time, state.time()) >= 0
                            && Long.compareUnsigned(time, next) < 0
                            && !kept.containsKey(time))
                    .toList();
        }
        for (long time : due) {
            keep(time, engine.read(), state);
        }
    }

    /** Keeps a state as that of a time; who has it from elsewhere gives it away. */
    public void keep(long time, ReadView store, AppliedState state) {
        List<Cut> closing = new ArrayList<>();
        synchronized (this) {
            Cut cut = new Cut(store, state);
            Cut had = kept.putIfAbsent(time, cut);
            if (had != null) {
                closing.add(cut);
            }
            long oldest = (state.time() >>> 32) - WINDOW_SECONDS;
            Iterator<Map.Entry<Long, Cut>> all = kept.entrySet().iterator();
            while (all.hasNext()) {
                Map.Entry<Long, Cut> first = all.next();
                if (first.getKey() >>> 32 >= oldest && kept.size() <= MAX) {
                    break;
                }
                all.remove();
                first.getValue().forgotten = true;
                if (first.getValue().users == 0) {
                    closing.add(first.getValue());
                }
            }
        }
        closing.forEach(cut -> cut.store.close());
    }

    /** Releases the snapshots that a call at least one window earlier has already seen. */
    public void expire(long nowNanos) {
        List<Cut> closing = new ArrayList<>();
        synchronized (this) {
            for (Cut cut : kept.values()) {
                if (cut.expiresAtNanos.isEmpty()) {
                    cut.expiresAtNanos = OptionalLong.of(nowNanos + TimeUnit.SECONDS.toNanos(WINDOW_SECONDS));
                }
                cut.forgotten = nowNanos - cut.expiresAtNanos.getAsLong() >= 0;
                if (cut.forgotten && cut.users == 0) {
                    closing.add(cut);
                }
            }
            kept.values().removeIf(cut -> cut.forgotten);
        }
        closing.forEach(cut -> cut.store.close());
    }

    /** The state of a time, if it is kept. */
    public synchronized Optional<Cut> get(long time) {
        Optional<Cut> found = Optional.ofNullable(kept.get(time));
        found.ifPresent(cut -> cut.users++);
        return found;
    }

    /** Gives a state back. */
    public void release(Cut cut) {
        boolean last;
        synchronized (this) {
            cut.users--;
            last = cut.forgotten && cut.users == 0;
        }
        if (last) {
            cut.store.close();
        }
    }

    /** Another state takes the place of all: there is no past any more. */
    synchronized void forgetAll() {
        kept.values().stream().filter(cut -> cut.users == 0).forEach(cut -> cut.store.close());
        kept.values().forEach(cut -> cut.forgotten = true);
        kept.clear();
    }
}
