package io.ostraka.server.process;

import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.member.Member;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The routers and members of one JVM, which share its storage resources. Embedded clusters and hosts are built on it. Thread-safe. */
@NullMarked
public final class ServerGroup implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);

    private final StorageResources resources;
    private final List<RouterProcess> routers = new CopyOnWriteArrayList<>();
    private final Map<Path, MemberProcess> members = new ConcurrentHashMap<>();
    private final AtomicBoolean routersStopped = new AtomicBoolean();

    /** Takes ownership of the resources. */
    public ServerGroup(StorageResources resources) {
        this.resources = resources;
    }

    public StorageResources resources() {
        return resources;
    }

    public RouterProcess add(RouterProcess router) {
        routers.add(router);
        return router;
    }

    /** Starts a member, which takes the place of a stopped one with the same directory. */
    public MemberProcess start(ProcessSettings process, MemberProcess.Settings settings) {
        return start(process, settings, _ -> {});
    }

    /** Starts a member, and passes it to {@code prepare} before it accepts or opens a connection. */
    public MemberProcess start(ProcessSettings process, MemberProcess.Settings settings, Consumer<Member> prepare) {
        MemberProcess member = MemberProcess.start(process, settings, prepare);
        members.put(settings.folder(), member);
        return member;
    }

    /** Stops a member and forgets it. */
    public void stop(MemberProcess member) {
        member.close();
        members.remove(member.settings().folder(), member);
    }

    public List<RouterProcess> routers() {
        return Collections.unmodifiableList(routers);
    }

    /** Includes the members that have failed or were closed by their owner. */
    public List<MemberProcess> members() {
        return members.values().stream()
                .sorted(Comparator.comparing(member -> member.settings().folder()))
                .toList();
    }

    /** Returns the running servers, routers first. */
    public List<MonitoredProcess> monitored() {
        return Stream.concat(
                        routers.stream().map(RouterProcess::monitored),
                        members().stream().filter(member -> !member.isClosed()).map(MemberProcess::monitored))
                .toList();
    }

    /** Lets members in other processes take over from the primaries here. */
    public void handOver() {
        var _ = ParallelShutdown.run(
                members().stream().filter(member -> !member.isClosed()).toList(),
                MemberProcess::leave,
                Timeouts.SUCCESSOR.duration());
    }

    public void stopRouters() {
        if (routersStopped.compareAndSet(false, true)) {
            routers.forEach(RouterProcess::close);
        }
    }

    /**
     * Stops everything, routers first.
     *
     * @throws IllegalStateException if a member hangs, which can happen after the JVM has run out of heap
     */
    @Override
    public void close() {
        stopRouters();
        List<MemberProcess> stuck = ParallelShutdown.run(members(), MemberProcess::close, STOP_TIMEOUT);
        if (!stuck.isEmpty()) {
            // They can still use the native resources and their directories.
            throw new IllegalStateException(
                    "Members " + stuck.stream().map(MemberProcess::address).toList()
                            + " did not stop within a minute. "
                            + stuck.getFirst().settings().folder().getParent()
                            + " stays locked until this JVM exits.");
        }
        resources.close();
    }
}
