package io.ostraka.acceptance.power;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The faults that lead up to one power cut, and the restart after it. Hosts are named by their role when the round
 * begins, so a seed draws the same rounds whichever member wins an election.
 *
 * @param replicaSet the replica set that the roles refer to
 * @param failedWrite the host whose disk fails one write before the stalls
 * @param phases the states of the disks, one after the other; the power fails at the end of the last
 * @param cut the hosts that lose power, in the order of their restarts
 * @param survivingShare the probability that a page survives which was written but not flushed
 * @param checksMajority whether the data is checked before the last host restarts
 */
record Round(
        String replicaSet,
        int maxDocumentBytes,
        Optional<Role> failedWrite,
        List<Phase> phases,
        List<Role> cut,
        double survivingShare,
        long pageSeed,
        boolean checksMajority) {

    enum Role {
        PRIMARY,
        SECONDARY_1,
        SECONDARY_2;

        /** Picks this role's host from the result of {@link Deployment#hostsByRole}. */
        Host host(List<Host> byRole) {
            return switch (this) {
                case PRIMARY -> byRole.get(0);
                case SECONDARY_1 -> byRole.get(1);
                case SECONDARY_2 -> byRole.get(2);
            };
        }
    }

    enum Stall {
        /** Each flush takes {@code flushDelayMillis}. */
        SLOW_FLUSHES,
        FLUSHES,
        WRITES
    }

    /** For {@code millis}, the given disks stall and the others work normally. */
    record Phase(List<Role> disks, Stall stall, int flushDelayMillis, int millis) {
        @Override
        public String toString() {
            String state = stall == Stall.SLOW_FLUSHES ? "flushes of " + flushDelayMillis + " ms" : "stalled " + stall;
            return state + " on " + disks + " for " + millis + " ms";
        }
    }

    static Round draw(RandomGenerator random, Topology topology) {
        List<Phase> phases = new ArrayList<>();
        for (int i = oneOf(random, List.of(0, 1, 1, 1, 2, 2)); i > 0; i--) {
            Stall stall = oneOf(random, List.of(Stall.SLOW_FLUSHES, Stall.SLOW_FLUSHES, Stall.FLUSHES, Stall.WRITES));
            phases.add(new Phase(drawDisks(random), stall, random.nextInt(20, 250), random.nextInt(200, 900)));
        }
        // A long stall outlasts the timeouts between members. It is rare, because it takes most of a round's time.
        boolean longStall = random.nextInt(4) == 0;
        if (longStall) {
            Stall stall = oneOf(random, List.of(Stall.FLUSHES, Stall.WRITES));
            Phase phase = new Phase(drawDisks(random), stall, 0, random.nextInt(8_500, 11_000));
            phases.add(random.nextInt(6) == 0 ? 0 : phases.size(), phase);
        }
        return new Round(
                oneOf(random, topology.replicaSets()),
                oneOf(random, List.of(200, 2_000, 6_000, 12_000, 40_000)),
                random.nextInt(6) == 0 ? Optional.of(oneOf(random, List.of(Role.values()))) : Optional.empty(),
                phases,
                drawCut(random, longStall ? List.of(1, 2, 3, 3, 3, 3, 3, 3) : List.of(1, 1, 2, 3)),
                oneOf(random, List.of(0.0, 0.0, 0.3, 0.5, 0.7, 0.9, 0.9, 1.0)),
                random.nextInt(),
                random.nextInt(5) > 0);
    }

    /** Draws one or more disks. Half of the draws leave the primary with a working disk but without a majority. */
    private static List<Role> drawDisks(RandomGenerator random) {
        return random.nextBoolean()
                ? List.of(Role.SECONDARY_1, Role.SECONDARY_2)
                : drawRoles(random, oneOf(random, List.of(1, 1, 1, 2, 3)));
    }

    /** The former primary usually restarts last, because its log would hide what the others have lost. */
    private static List<Role> drawCut(RandomGenerator random, List<Integer> counts) {
        List<Role> cut = drawRoles(random, oneOf(random, counts));
        if (random.nextInt(4) > 0 && cut.remove(Role.PRIMARY)) {
            cut.add(Role.PRIMARY);
        }
        return cut;
    }

    private static List<Role> drawRoles(RandomGenerator random, int count) {
        List<Role> roles = new ArrayList<>(List.of(Role.values()));
        Collections.shuffle(roles, random);
        return new ArrayList<>(roles.subList(0, count));
    }

    private static <T> T oneOf(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
