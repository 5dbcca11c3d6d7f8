package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.faults.LossyNetwork;
import java.util.List;
import java.util.Random;

/** What goes wrong in a world: its network, and the leaders of its sets. */
final class Failures {
    private static final int LEADERS = 4;
    private static final int BETWEEN_NANOS = 60_000_000;
    /** An election takes up to two seconds; most are short, or everybody waits all the time. */
    private static final int LONG_ELECTION = 2_000_000_000;

    private static final int SHORT_ELECTION = 20_000_000;

    private final Scheduler clock;
    private final LossyNetwork network;
    private final List<SimulatedGroup> groups;
    private final Mutations mutations;
    private int deposed;

    Failures(Scheduler clock, LossyNetwork network, List<SimulatedGroup> groups, Mutations mutations) {
        this.clock = clock;
        this.network = network;
        this.groups = groups;
        this.mutations = mutations;
    }

    void begin() {
        network.begin();
    }

    void stop() {
        network.heal();
    }

    /** Takes the leadership from one set after the other. */
    void work(Random random) {
        for (int i = random.nextInt(LEADERS); i > 0; i--) {
            clock.pause(random.nextInt(BETWEEN_NANOS));
            groups.get(random.nextInt(groups.size()))
                    .depose(random.nextInt(random.nextInt(4) == 0 ? LONG_ELECTION : SHORT_ELECTION));
            mutations.deposed();
            deposed++;
        }
    }

    String summary() {
        return deposed + " leaders lost, " + network.summary();
    }
}
