package io.ostraka.server.host;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.History;
import io.ostraka.replicaset.LocalityTags;
import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.StartRefused;
import io.ostraka.sharding.hosts.HostOrders;
import io.ostraka.sharding.hosts.HostReport;
import io.ostraka.sharding.hosts.HostsState;
import io.ostraka.storage.StorageFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps one member of a host running, leads its steps while it is primary, and retires it once it was removed. Thread-safe. */
@NullMarked
final class HostedMember {
    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(100);
    private static final long MAX_BACKOFF_MILLIS = 60_000;
    private static final long INITIATE_TIMEOUT_MILLIS = 30_000;

    /** A reconfiguration returns after this time, and the primary continues a longer initial sync by itself. */
    private static final long CHANGE_TIMEOUT_MILLIS = 10_000;

    private record Since<T>(T value, long nanos) {}

    private final Host host;
    private final String set;
    private final String address;
    private final boolean config;
    private final Path folder;
    private final Clock clock;
    private final TaskScope tasks;
    private final Task supervisor;
    private final Task viewer;
    private final Task mover;
    private final Task recorder;

    private volatile @Nullable MemberProcess process;
    private volatile @Nullable String error;
    private volatile boolean failedEntry;
    private volatile Since<MemberState> state;
    private volatile @Nullable Since<PrimaryView> view;
    private volatile @Nullable Since<String> blocker;
    private volatile int finishedStep;
    private volatile long bytes;
    private int currentStep;
    private boolean unsynced;

    /** The term of log entries that the member must truncate, before and after its files were copied. */
    private OptionalLong uncopiedTerm = OptionalLong.empty();

    private OptionalLong copiedTerm = OptionalLong.empty();
    private long backoffMillis;
    private long openedNanos;
    private long reopenNanos;

    HostedMember(Host host, HostFile.Member member, TaskScope tasks) {
        this.host = host;
        this.tasks = tasks;
        set = member.set();
        address = member.address();
        config = member.config();
        folder = HostDirectory.member(host.directory().root(), set);
        clock = host.settings().clock();
        reopenNanos = clock.nanos();
        state = new Since<>(MemberState.DOWN, clock.nanos());
        supervisor = tasks.task("supervise-" + set).onPlatformThread();
        viewer = tasks.task("view-" + set);
        mover = tasks.task("move-" + set);
        recorder = tasks.task("epoch-" + set);
    }

    void start() {
        supervisor.start(Trigger.NOW, operation -> {
            try {
                return supervise(operation);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        viewer.start(Trigger.NOW, operation -> {
            refreshView(operation);
            return pause();
        });
        recorder.every(INTERVAL, operation -> {
            try {
                led().filter(_ -> !host.init().isUnfinished())
                        .ifPresent(found -> found.history()
                                .recordEpoch(operation.task("epoch", Deadline.in(clock, CHANGE_TIMEOUT_MILLIS))));
            } catch (CommandException e) {
                operation.checkAlive(); // Otherwise it has stepped down, or tries again.
            }
        });
        mover.start(Trigger.NOW, operation -> {
            advanceStep(operation);
            return pause();
        });
    }

    void superviseSoon() {
        supervisor.wake();
    }

    /** Stops or resumes the member's work for the cluster, after the host has compared histories. */
    void followHistories() {
        try {
            running().ifPresent(found -> found.member().set().history().updateServices());
        } catch (CommandException | StorageFailure closingOrFailing) {
            supervisor.wake();
        }
    }

    private Trigger pause() {
        return Trigger.poll(order().map(HostOrders.Order::change).isPresent() ? BUSY_INTERVAL : INTERVAL);
    }

    private Optional<HostOrders.Order> order() {
        return host.orders().flatMap(orders -> orders.of(set));
    }

    Optional<MemberProcess> running() {
        return Optional.ofNullable(process).filter(found -> found.failure().isEmpty());
    }

    private Trigger supervise(Operation operation) throws IOException {
        MemberProcess current = process;
        if (current != null && current.failure().isPresent()) {
            fail(current.failure().orElseThrow());
            close();
            uncopiedTerm = current.member().set().history().keptTerm();
        }
        if (uncopiedTerm.isPresent()) {
            host.kept()
                    .copy(
                            set,
                            folder,
                            host.settings().process().ids().objectId().toHexString());
            copiedTerm = uncopiedTerm;
            uncopiedTerm = OptionalLong.empty();
        }
        if (!host.allowsMembers()) {
            close();
            return Trigger.poll(INTERVAL);
        }
        running().ifPresent(found -> unsynced = found.member().set().hasNoData());
        if (retireIfReplaced(operation)) {
            tasks.end();
            return Trigger.DONE;
        }
        if (process == null && clock.nanos() - reopenNanos >= 0) {
            open();
        }
        if (process != null && millisSince(openedNanos) > MAX_BACKOFF_MILLIS) {
            backoffMillis = 0;
        }
        failedEntry = backoffMillis > 0 && MemberProcess.hasFailedEntry(folder);
        initiateIfOrdered(operation);
        // Only a primary reports its size.
        if (process != null && (view != null || bytes == 0)) {
            bytes = Directories.list(folder.resolve("db"), ".*").stream()
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
        return Trigger.poll(INTERVAL);
    }

    private void open() {
        try {
            var _ = Durable.createDirectories(folder);
            MemberProcess opened = host.open(host.directory().file().member(set).orElseThrow(), folder, copiedTerm);
            process = opened;
            error = null;
            host.room().noteListening(address);
            openedNanos = clock.nanos();
            opened.member().set().group().watch(viewer::wake);
            opened.member().set().group().watch(recorder::wake);
        } catch (StartRefused e) {
            if (e.isPortInUse()) {
                host.room().noteTaken(address);
            }
            fail(
                    e.isPortInUse()
                            ? new StartRefused(
                                    "Cannot listen on " + address + ". Stop the process that uses this port.")
                            : e);
        } catch (IOException | RuntimeException e) {
            fail(e);
        }
    }

    private void fail(Throwable cause) {
        host.witness().detach(set);
        error = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        backoffMillis = Math.clamp(2 * backoffMillis, INTERVAL.toMillis(), MAX_BACKOFF_MILLIS);
        reopenNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(backoffMillis);
        LogEvent.log(
                LOG.atError(),
                20_012_504,
                "The member of {replicaSet} is down, and will be reopened in {seconds} s: {reason}",
                set,
                backoffMillis / 1_000,
                error);
    }

    private void close() {
        MemberProcess current = process;
        if (current != null) {
            host.witness().detach(set);
            host.servers().stop(current);
            process = null;
        }
    }

    /** The stored flag goes before any other member can join, so an emptied directory never founds the replica set again. */
    private void initiateIfOrdered(Operation operation) {
        HostFile.Member stored = host.directory().file().member(set).orElseThrow();
        ReplicaSet replicaSet = running().map(found -> found.member().set()).orElse(null);
        // A new shard takes the cluster's data format, which the orders state, so that the way back stays open.
        Optional<Integer> format =
                config ? Optional.of(DataFormat.LATEST) : host.orders().map(HostOrders::format);
        if (replicaSet != null && stored.initiate() && format.isPresent()) {
            try {
                replicaSet
                        .changes()
                        .initiate(
                                Optional.empty(),
                                format.get(),
                                operation.task("replSetInitiate", Deadline.in(clock, INITIATE_TIMEOUT_MILLIS)));
            } catch (CommandException e) {
                if (e.code() != ErrorCode.ALREADY_INITIALIZED) {
                    throw e;
                }
            }
            host.directory().update(file -> file.with(new HostFile.Member(set, config, address, false)));
            viewer.wake();
            recorder.wake();
        }
    }

    /** A replica set that was recovered or copied is left alone until an operator has attached it, and so is a disputed one. */
    Optional<ReplicaSet> led() {
        return running()
                .filter(found -> found.member().isLeader())
                .map(found -> found.member().set())
                .filter(ReplicaSet::mayServeCluster)
                .filter(_ -> host.directory()
                        .file()
                        .member(set)
                        .filter(member -> !member.initiate())
                        .isPresent());
    }

    private void refreshView(Operation operation) {
        Since<PrimaryView> before = view;
        // A report must not pair a finished step with a view from before it.
        int finished = finishedStep;
        try {
            Since<PrimaryView> now = led().map(
                            found -> new Since<>(PrimaryView.recent(found, operation), clock.nanos()))
                    .orElse(null);
            synchronized (this) {
                view = finished == finishedStep ? now : view;
            }
            if (before == null && now != null) {
                host.reportSoon();
            }
        } catch (CommandException e) {
            operation.checkAlive();
            view = null;
        }
    }

    private void advanceStep(Operation operation) {
        HostOrders.Order order = order().orElse(null);
        ReplicaSet replicaSet = led().orElse(null);
        if (order == null || replicaSet == null) {
            return;
        }
        if (order.step() != currentStep) {
            currentStep = order.step();
            blocker = null;
        }
        MemberChange change = order.change();
        if (change == null || order.step() == finishedStep) {
            storeTags(order.localities(), replicaSet, operation);
            return;
        }
        try {
            Operation limited = operation.task("replSetReconfig", Deadline.in(clock, CHANGE_TIMEOUT_MILLIS));
            PrimaryView current = PrimaryView.read(replicaSet, limited);
            if (change.advance(replicaSet, current, limited)) {
                synchronized (this) {
                    view = new Since<>(current, clock.nanos());
                    finishedStep = order.step();
                }
                host.reportSoon();
            }
            blocker = null;
        } catch (CommandException e) {
            operation.checkAlive();
            Since<String> before = blocker;
            blocker = new Since<>(String.valueOf(e.getMessage()), before == null ? clock.nanos() : before.nanos());
        }
    }

    private void storeTags(@Nullable LocalityTags tags, ReplicaSet replicaSet, Operation operation) {
        if (tags == null) {
            return;
        }
        try {
            tags.store(replicaSet, operation.task("replSetReconfig", Deadline.in(clock, CHANGE_TIMEOUT_MILLIS)));
        } catch (CommandException e) {
            operation.checkAlive(); // Otherwise the next round, or the next primary, tries again.
            LOG.debug("The locality tags of {} were not stored", set, e);
        }
    }

    /** Moves the data away if the replica set is retired, or if its primary shows that this member cannot be part of it. */
    private boolean retireIfReplaced(Operation operation) throws IOException {
        HostOrders.Order order = order().orElse(null);
        Optional<ReplicaSet> opened = running().map(found -> found.member().set());
        // Only an open member shows what it holds.
        if (order == null
                || (opened.isEmpty() && error == null)
                || !(order.retired() || new Replacement(host, order, address, folder, opened).isCertain(operation))) {
            return false;
        }
        Optional<History.Write> applied = opened.map(found -> found.history().lastWrite());
        close();
        if (Files.exists(folder)) {
            // The part of a cancelled copy can be what fills the disk.
            boolean worthless = (unsynced || Directories.list(folder, ".*").isEmpty())
                    && Directories.list(folder, "ostraka\\.(damaged|diverged).*")
                            .isEmpty();
            String name = host.settings().process().ids().objectId().toHexString();
            if (worthless) {
                host.kept().discard(set, folder, name);
            } else {
                host.kept().take(set, folder, name, applied);
            }
        }
        host.forget(set);
        return true;
    }

    /** Returns whether the replica set needs this member now, to keep a caught-up majority. */
    HostChecks.Need need(Operation operation) {
        Optional<String> primary = running()
                .flatMap(found -> found.member().set().primary())
                .or(() -> order().map(HostOrders.Order::primary));
        try {
            PrimaryView seen = primary.map(
                            found -> host.peers().primary(set, found, operation).view())
                    .orElse(null);
            if (seen == null) {
                return HostChecks.Need.MAJORITY;
            }
            if (seen.member(address).isEmpty() || seen.keepsMajorityWithout(address)) {
                return HostChecks.Need.NONE;
            }
            return seen.voters() == 1 ? HostChecks.Need.SOLE_VOTER : HostChecks.Need.MAJORITY;
        } catch (CommandException e) {
            return HostChecks.Need.MAJORITY;
        }
    }

    synchronized HostReport.Local report() {
        MemberState now = currentState();
        if (now != state.value()) {
            state = new Since<>(now, clock.nanos());
        }
        Since<PrimaryView> latest = view;
        Since<String> blocked = blocker;
        return new HostReport.Local(
                set,
                config,
                address,
                now,
                millisSince(state.nanos()),
                error,
                failedEntry,
                latest == null || now != MemberState.PRIMARY || millisSince(latest.nanos()) > HostsState.AWAY_MILLIS
                        ? null
                        : new HostReport.Leading(
                                latest.value(),
                                bytes,
                                finishedStep,
                                // A new member needs a moment to start.
                                blocked == null || millisSince(blocked.nanos()) < HostsState.AWAY_MILLIS
                                        ? null
                                        : blocked.value(),
                                blocked == null ? 0 : millisSince(blocked.nanos())));
    }

    /** Returns the members in this member's own configuration. */
    Optional<String> connectionString() {
        try {
            return running().map(MemberProcess::connectionString);
        } catch (CommandException | StorageFailure closingOrFailing) {
            return Optional.empty();
        }
    }

    private MemberState currentState() {
        try {
            return running().map(found -> found.member().set().state()).orElse(MemberState.DOWN);
        } catch (CommandException | StorageFailure closingOrFailing) {
            return MemberState.DOWN;
        }
    }

    private long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - nanos);
    }

    /** Stops this member for good, and leaves its files. */
    void stop() {
        stopTasks();
        close();
    }

    void stopTasks() {
        tasks.close();
    }
}
