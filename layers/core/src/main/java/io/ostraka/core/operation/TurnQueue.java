package io.ostraka.core.operation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import org.jspecify.annotations.NullMarked;

/**
 * Orders the operations that wait for a core; see decision 47. Turns rotate among applications, then among an application's
 * tenants, their namespaces, and their shapes. The caller supplies the time. Not thread-safe.
 */
@NullMarked
final class TurnQueue {
    static final long TURN_NANOS = 5_000_000;

    /** A shape is overloaded for this long after one of its operations was abandoned. An idle one is then forgotten. */
    static final long OVERLOAD_NANOS = 1_000_000_000;

    /** During overload, one turn in this many goes to the oldest operation that can still finish. */
    private static final int OLDEST_INTERVAL = 8;
    /** One turn in this many goes to the longest wait, because the oldest operation may never end. */
    private static final int LONGEST_WAIT_INTERVAL = 32;

    /** An operation, across its turns. */
    static final class Job {
        final Workload workload;
        final long arrivalNanos;
        int turns;

        Job(Workload workload, long arrivalNanos) {
            this.workload = workload;
            this.arrivalNanos = arrivalNanos;
        }
    }

    /** One wait of a job. Several threads can work for the same job. */
    static class Turn {
        final Job job;
        final Deadline deadline;
        final boolean holdsLocks;

        Turn(Job job, Deadline deadline, boolean holdsLocks) {
            this.job = job;
            this.deadline = deadline;
            this.holdsLocks = holdsLocks;
        }
    }

    private static final Comparator<Turn> OLDEST =
            (one, other) -> Long.signum(one.job.arrivalNanos - other.job.arrivalNanos);
    private static final Comparator<Turn> FEWEST_TURNS = Comparator.comparingInt(turn -> turn.job.turns);

    /** The root, an application, a tenant, a namespace or a shape. */
    private static final class Group {
        final Map<Object, Group> children = new LinkedHashMap<>();
        int waiting;
        long lastTurn;
        long usedNanos;

        // These apply only to a shape.
        final SequencedSet<Turn> turns = new LinkedHashSet<>();
        int granted;
        OptionalLong abandonedNanos = OptionalLong.empty();

        /** The average number of turns of the operations that have finished, or 0. */
        double usualTurns;

        Group(long lastTurn) {
            this.lastTurn = lastTurn;
        }

        boolean isOverloaded(long now) {
            return abandonedNanos.isPresent() && now - abandonedNanos.getAsLong() < OVERLOAD_NANOS;
        }

        Turn choose(long now) {
            granted++;
            if (granted % LONGEST_WAIT_INTERVAL == LONGEST_WAIT_INTERVAL - 1) {
                return turns.getFirst();
            }
            return isOverloaded(now) ? chooseInOverload(now) : chooseNormally();
        }

        /** Alternates between short operations and the oldest one. */
        private Turn chooseNormally() {
            return Collections.min(turns, granted % 2 == 0 ? OLDEST : FEWEST_TURNS.thenComparing(OLDEST.reversed()));
        }

        /** Finishes one operation after another, and prefers the newest. */
        private Turn chooseInOverload(long now) {
            return turns.stream()
                    .filter(turn -> granted % OLDEST_INTERVAL == 0 && hasTime(turn, OLDEST_INTERVAL, now))
                    .min(OLDEST)
                    .orElseGet(() -> Collections.max(
                            turns,
                            Comparator.comparing((Turn turn) -> isOfUsualSize(turn) && hasTime(turn, 1, now))
                                    .thenComparing(FEWEST_TURNS)
                                    .thenComparing(OLDEST)));
        }

        private boolean isOfUsualSize(Turn turn) {
            return usualTurns == 0 || turn.job.turns <= 2 * usualTurns;
        }

        /** Whether an operation of the usual size meets its deadline if it gets one turn in {@code interval}. */
        private boolean hasTime(Turn turn, int interval, long now) {
            return turn.deadline.isNever()
                    || turn.deadline.atNanos() - now >= (usualTurns - turn.job.turns) * interval * TURN_NANOS;
        }

        void forgetIdle(long now) {
            children.values().removeIf(child -> child.waiting == 0 && now - child.usedNanos >= OVERLOAD_NANOS);
            children.values().forEach(child -> child.forgetIdle(now));
        }
    }

    private final Group root = new Group(0);
    private final SequencedSet<Turn> lockHolders = new LinkedHashSet<>();
    private long granted;
    private boolean lockHolderWentFirst;

    void add(Turn turn, long now) {
        if (Math.abs(now - root.usedNanos) >= OVERLOAD_NANOS) {
            root.usedNanos = now;
            root.forgetIdle(now);
        }
        Group group = root;
        root.waiting++;
        for (Object key : turn.job.workload.path()) {
            group = group.children.computeIfAbsent(key, _ -> new Group(granted));
            group.waiting++;
            group.usedNanos = now;
        }
        group.turns.add(turn);
        if (turn.holdsLocks) {
            lockHolders.add(turn);
        }
    }

    void remove(Turn turn) {
        List<Group> groups = groups(turn.job.workload);
        root.waiting--;
        groups.forEach(group -> group.waiting--);
        groups.getLast().turns.remove(turn);
        lockHolders.remove(turn);
    }

    boolean isEmpty() {
        return root.waiting == 0;
    }

    /** Removes the turn that runs next. Holders of document locks go first, but never twice in a row. */
    Turn next(long now) {
        lockHolderWentFirst = !lockHolderWentFirst && !lockHolders.isEmpty();
        Turn turn = lockHolderWentFirst ? lockHolders.getFirst() : nextShape().choose(now);
        granted++;
        remove(turn);
        for (Group group : groups(turn.job.workload)) {
            group.lastTurn = granted;
            group.usedNanos = now;
        }
        turn.job.turns++;
        return turn;
    }

    private Group nextShape() {
        Group group = root;
        while (!group.children.isEmpty()) {
            group = group.children.values().stream()
                    .filter(child -> child.waiting > 0)
                    .min(Comparator.comparingLong(child -> child.lastTurn))
                    .orElseThrow();
        }
        return group;
    }

    /** Records the end of a job. It was abandoned if it missed its deadline or was killed, as when its client has left. */
    void ended(Job job, boolean abandoned, long now) {
        shape(job.workload).ifPresent(shape -> {
            if (abandoned) {
                shape.abandonedNanos = OptionalLong.of(now);
            } else {
                shape.usualTurns += (job.turns - shape.usualTurns) / (shape.usualTurns == 0 ? 1 : 8);
            }
        });
    }

    boolean isOverloaded(Workload workload, long now) {
        return shape(workload).filter(shape -> shape.isOverloaded(now)).isPresent();
    }

    private Optional<Group> shape(Workload workload) {
        List<Group> groups = groups(workload);
        return groups.size() == workload.path().size() ? Optional.of(groups.getLast()) : Optional.empty();
    }

    /** Returns the groups of a workload that exist, from the top. */
    private List<Group> groups(Workload workload) {
        List<Group> groups = new ArrayList<>();
        Group group = root;
        for (Object key : workload.path()) {
            group = group.children.get(key);
            if (group == null) {
                break;
            }
            groups.add(group);
        }
        return groups;
    }
}
