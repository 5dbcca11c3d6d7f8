package io.ostraka.sharding.loop;

import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/**
 * Whether a shard serves clients just now, and how background work makes room for them: it rests as long as each piece of it
 * took. Copying at full speed keeps every processor of a small machine at work, and reads wait behind it. Safe for many threads.
 */
public final class ClientLoad {
    /** From so many requests a second on there is somebody to make room for. */
    private static final long BUSY_PER_SECOND = 50;

    /** How long one look holds. */
    private static final long LOOK_NANOS = 100_000_000;

    /** A piece of work that took longer than this was waiting, not working. */
    private static final long REST_MAX_NANOS = 50_000_000;

    private record Look(long nanos, long requests, boolean busy) {}

    private final Clock clock;
    private final LongAdder requests = new LongAdder();
    private final AtomicReference<Look> last;

    public ClientLoad(Clock clock) {
        this.clock = clock;
        last = new AtomicReference<>(new Look(clock.nanos(), 0, false));
    }

    /** A client's request has arrived. */
    public void request() {
        requests.increment();
    }

    public boolean isBusy() {
        Look before = last.get();
        long passed = clock.nanos() - before.nanos;
        if (passed < LOOK_NANOS) {
            return before.busy;
        }
        long count = requests.sum();
        boolean busy = (count - before.requests) * 1e9 / passed >= BUSY_PER_SECOND;
        boolean unused = last.compareAndSet(before, new Look(before.nanos + passed, count, busy));
        return busy;
    }

    /** Rests after a piece of work. @param began when it did, by {@link Clock#nanos} */
    public void rest(long began) {
        clock.pause(Math.clamp(clock.nanos() - began, 0, REST_MAX_NANOS));
    }
}
