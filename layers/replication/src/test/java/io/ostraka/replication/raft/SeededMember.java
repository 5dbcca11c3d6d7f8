package io.ostraka.replication.raft;

import io.ostraka.replication.disk.EmulatedDisk;
import io.ostraka.replication.raft.RunHistory.Count;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A host of a {@link SeededGroup}: its disk, and the process that runs on it. Thread-safe. */
@NullMarked
final class SeededMember {
    final UUID id;
    final EmulatedDisk disk;

    private final SeededGroup run;
    private final PromiseChecker promises;
    private volatile @Nullable MemberProcess process;

    private int failedSyncsAtStart;

    SeededMember(SeededGroup run, int number, Path parent, long seed) {
        this.run = run;
        id = new UUID(1, number);
        promises = new PromiseChecker(nameOf(id), run.history);
        disk = new EmulatedDisk(parent.resolve(nameOf(id)), seed);
        disk.ignoreLateSyncs();
    }

    static String nameOf(UUID id) {
        return "m" + id.getLeastSignificantBits();
    }

    static String describe(Collection<RaftMember> members) {
        return members.stream()
                .map(member -> nameOf(member.id()) + (member.votes() ? "" : " (non-voter)"))
                .sorted()
                .toList()
                .toString();
    }

    RaftMember asMember(boolean votes) {
        return new RaftMember(id, nameOf(id), votes ? 1 : 0, votes);
    }

    Optional<MemberProcess> process() {
        return Optional.ofNullable(process);
    }

    Optional<RaftGroup> group() {
        return process().flatMap(MemberProcess::group);
    }

    /** Starts a process in the background, unless one is running. */
    synchronized void start() {
        if (process == null && !run.isClosed()) {
            failedSyncsAtStart = disk.failedSyncs();

            MemberProcess started = new MemberProcess(run, id, disk.mount(), promises);
            process = started;
            run.attempt(() -> started.open(Optional.empty()));
        }
    }

    /** Prepares the running process for a leader that adds it, as a replica set's join request does. */
    void join(List<RaftMember> members) {
        if (group().filter(group -> group.hasEnded() || group.membership().isLeaving())
                .isPresent()) {
            restart("reopens its group to rejoin");
        }
        process().ifPresent(running -> running.open(Optional.of(members)));
    }

    synchronized void restart(String reason) {
        if (process != null) {
            run.history.record(this + " " + reason);
            end(true);
            start();
        }
    }

    synchronized void kill() {
        if (process != null) {
            end(true);
            run.history.count(Count.KILLS, 1);
        }
    }

    /** Ends the process. Its disk keeps the page cache. */
    synchronized void end(boolean hasPower) {
        MemberProcess ended = process;
        if (ended != null) {
            process = null;
            ended.end(hasPower);
            disk.kill();
            run.attempt(ended::close);
        }
    }

    synchronized void cutPower() {
        end(false);
        run.history.record(this + " has " + disk.cut());
        run.history.count(Count.POWER_CUTS, 1);
    }

    /** Restarts a process that an injected failure has stopped, as a supervisor would. Any other failure is a violation. */
    synchronized void checkFailure() {
        MemberProcess running = process;
        if (running == null) {
            return;
        }
        Optional<Throwable> failure = running.failure();
        if (disk.failedSyncs() > failedSyncsAtStart
                && (failure.isPresent() || group().filter(RaftGroup::hasEnded).isPresent())) {
            restart("restarts after a failed sync");
        } else if (failure.isPresent()) {
            String what = running.group().isPresent() ? " has failed: " : " does not start: ";
            run.history.violate(this + what + failure.get(), failure.get());
        }
    }

    @Override
    public String toString() {
        return nameOf(id);
    }
}
