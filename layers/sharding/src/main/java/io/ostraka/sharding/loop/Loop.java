package io.ostraka.sharding.loop;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.RestartingLoop;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A background task of rounds with pauses, on a thread of its own. Begun once at most. Safe for many threads. */
public final class Loop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Loop.class);

    private final Clock clock;
    private final Pause pause;
    private Thread thread;

    public Loop(Clock clock) {
        this.clock = clock;
        pause = new Pause(clock);
    }

    /**
     * Begins with a pause.
     *
     * @param pauses at most, unless woken
     * @param round runs again after the next pause, even if it throws
     */
    public synchronized void start(String name, Duration pauses, Runnable round) {
        thread = Thread.ofVirtual().name(name).start(new RestartingLoop(clock, () -> {
            while (pause.await(pauses)) {
                try {
                    round.run();
                } catch (CommandException notNow) {
                    LOG.debug("{} goes on later: {}", name, notNow.getMessage());
                } catch (RuntimeException e) {
                    LogEvent.log(
                            LOG.atWarn(), 20_001_091, "Background task {name} failed and will be retried", name, e);
                }
            }
        }));
    }

    /** Ends the pause, or the next one. */
    public void wake() {
        pause.wake();
    }

    /** Whether no further round begins; a long one looks now and then. */
    public boolean isClosed() {
        return pause.isClosed();
    }

    /** Returns when the round under way has ended. */
    @Override
    public void close() {
        pause.close();
        Thread begun;
        synchronized (this) {
            begun = thread;
        }
        if (begun != null) {
            try {
                begun.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
