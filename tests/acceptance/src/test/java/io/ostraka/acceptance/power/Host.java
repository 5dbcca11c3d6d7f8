package io.ostraka.acceptance.power;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A disk and the members that use it, which lose power together. Not thread-safe. */
final class Host implements AutoCloseable {
    private static final int STORAGE_FAILURE_EXIT_CODE = 14;

    private final String name;
    private final Disk disk;
    private final Consumer<String> history;
    private final List<Member> members = new ArrayList<>();
    private boolean running;
    private boolean writeFailedSinceBoot;

    Host(String name, Path directory, FileSystem fileSystem, Consumer<String> history) {
        this.name = name;
        this.history = history;
        disk = new Disk(directory.resolve(name), fileSystem);
    }

    void addMember(String replicaSet, List<String> options) {
        members.add(new Member(name + "-" + replicaSet, disk, replicaSet, options));
    }

    Disk disk() {
        return disk;
    }

    /** Returns one member of each replica set. */
    List<Member> members() {
        return members;
    }

    boolean isRunning() {
        return running;
    }

    /** Starts the members without waiting for them. */
    void start() {
        members.forEach(Member::start);
        running = true;
    }

    /** Fails the next write of the disk that contains {@code marker}. From now on, members may exit. */
    void failNextWrite(String marker) {
        disk.failNextWrite(marker);
        writeFailedSinceBoot = true;
    }

    /** Cuts the power. Fails if a member had already exited without a reason. */
    void powerOff() {
        if (!writeFailedSinceBoot) {
            members.stream().filter(member -> !member.isAlive()).findAny().ifPresent(Host::failForExit);
        }
        disk.powerOff();
        members.forEach(Member::kill);
        running = false;
    }

    /** Mounts what survived the cut, without starting the members. See {@link Disk#powerOn}. */
    void powerOn(double survivingShare, long seed) {
        disk.resume();
        members.forEach(Member::awaitExit);
        history.accept(name + " " + disk.powerOn(survivingShare, seed));
        writeFailedSinceBoot = false;
    }

    /**
     * Restarts a member that exited because of a failed write, without a remount, as systemd does. Reboots the host if
     * that write shut down the file system. Fails for any other exit, and for discarded data. The disk must not be
     * stalled.
     */
    void supervise() {
        if (!running) {
            return;
        }
        for (Member member : members) {
            if (member.isAlive()) {
                continue;
            }
            if (writeFailedSinceBoot && !disk.isWritable()) {
                history.accept(name + " reboots, because its file system has shut down");
                powerOff();
                powerOn(0, 0);
                start();
            } else if (writeFailedSinceBoot && member.awaitExit() == STORAGE_FAILURE_EXIT_CODE) {
                history.accept(member + " exited with code 14, and restarts");
                member.start();
            } else {
                failForExit(member);
            }
        }
        members.forEach(Member::checkNothingDiscarded);
    }

    private static void failForExit(Member member) {
        throw new AssertionError(member + " exited with code " + member.awaitExit() + ":\n" + member.lastOutput());
    }

    @Override
    public String toString() {
        return name;
    }

    @Override
    public void close() {
        try (disk) {
            members.forEach(Member::close);
        }
    }
}
