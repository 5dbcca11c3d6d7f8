package io.ostraka.replication.raft;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;
import static io.ostraka.core.error.ErrorCode.SHUTDOWN_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.TEMPORARILY_UNAVAILABLE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ProposalOutcome;
import io.ostraka.replication.ProposalQueue;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.ReplicationLimits;
import io.ostraka.replication.raft.patch.CacheEviction;
import io.ostraka.replication.raft.patch.IdleWakeups;
import io.ostraka.replication.raft.patch.RatisInternals;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.LifeCycle;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a Raft group. This class assembles its parts, accepts proposals and closes it. {@link Membership},
 * {@link Elections} and {@link MemberLog} have the other operations. Thread-safe.
 */
@NullMarked
public final class RaftGroup implements ReplicaGroup {
    private static final Logger LOG = LoggerFactory.getLogger(RaftGroup.class);

    private static final long FIRST_INDEX = 10;

    /** Uncommitted large entries on a fast network. More would only make smaller batches. */
    private static final int IN_FLIGHT = 2;

    /** Ratis closes a removed member first and reports the removal afterwards. */
    private static final long REMOVAL_NOTICE_NANOS = 10_000_000_000L;

    private static final long DISTANT_NANOS = 10_000_000;
    private static final long REPLAY_POLL_NANOS = 5_000_000;

    /**
     * What a member needs to take part in a group.
     *
     * @param name the replica set's name, for threads and log messages
     * @param self this member's ID
     * @param folder the directory of the log and the checkpoints, which no other group may use
     * @param noOp creates a primary's first entry, which must not change the state
     * @param electionTimeoutMillis the configured timeout, or 0 for an adaptive one
     * @param priority a member's priority according to the applied state. With 0, it never becomes primary.
     * @param background paces the sending of checkpoints
     */
    public record Settings(
            String name,
            UUID self,
            Path folder,
            ReplicatedState state,
            Supplier<byte[]> noOp,
            RaftTransport transport,
            ReplicationLimits limits,
            RaftTimes times,
            LongSupplier electionTimeoutMillis,
            ToDoubleFunction<RaftMember> priority,
            RaftLimits log,
            BackgroundScheduler background,
            Clock clock,
            Ids ids) {}

    private final Settings settings;
    private final UUID incarnation;
    private final RaftGroupId groupId;
    private final ProposalQueue queue;
    private final Fates fates = new Fates();
    private final Set<LogAppender> appenders = ConcurrentHashMap.newKeySet();
    private final GroupEvents events;
    private final Thread submitter;
    private final long origin;
    private final ElectionTimeout election;
    private final LeaderMonitor monitor;
    private final RaftRequestHandler requests;
    private final DurabilityGate gate;
    private final StallDetector stall = new StallDetector();
    private final StallMonitor stallMonitor;
    private final RaftServer server;
    private final RaftFiles files;
    private final PrimaryRole primary;
    private final Membership membership;
    private final Elections elections;
    private final MemberLog log;
    private final Checkpoints checkpoints;
    private final LogReadAhead readAhead;
    private volatile boolean closed;
    private volatile boolean removed;
    private volatile @Nullable Throwable failure;
    private volatile long lastRunningNanos;

    private RaftGroup(Settings settings, UUID incarnation, Optional<List<RaftMember>> members, boolean reopened)
            throws IOException {
        this.settings = settings;
        this.incarnation = incarnation;
        Durable.createDirectories(settings.folder());
        Votes votes = new Votes(settings.folder(), incarnation);
        KeptConfiguration configuration = new KeptConfiguration(settings.folder(), incarnation);
        groupId = RaftGroupId.valueOf(incarnation);

        Path directory = settings.folder().resolve(incarnation.toString());
        if (reopened) {
            votes.check(directory, settings.state().highestApplied());
            configuration.restore();
            LogRecovery.run(directory, incarnation, settings.state());
        } else if (members.filter(this::isAlone).isPresent()) {
            votes.begin(members.get().getFirst());
        }

        lastRunningNanos = settings.clock().nanos();
        queue = new ProposalQueue(settings.limits());
        events = new GroupEvents(settings.name());
        Parameters parameters = new Parameters();
        LogRetention retention = new LogRetention(directory, settings.log(), settings.clock());
        IncomingCheckpoint incoming = new IncomingCheckpoint(directory, settings.state());
        files = new RaftFiles(directory, settings.state(), retention, settings.clock());
        checkpoints = new Checkpoints(settings, incarnation, configuration, files, retention);
        readAhead = new LogReadAhead(settings.name(), settings.state());
        EntryApplier applier = new EntryApplier(
                incarnation,
                settings.state(),
                configuration,
                fates,
                checkpoints,
                incoming,
                files,
                readAhead,
                new Observer());
        election = new ElectionTimeout(settings.times(), settings.clock());
        Candidacy candidacy = new Candidacy(settings.clock(), settings.times(), this::canAppend, settings.priority());
        gate = new DurabilityGate(files, settings.times());
        RaftContext context = new RaftContext(
                settings.transport(),
                settings.times(),
                settings.clock(),
                settings.ids(),
                candidacy,
                votes,
                election,
                retention,
                incoming,
                files,
                gate,
                stall,
                appenders,
                checkpoints,
                settings.state(),
                settings.background());
        parameters.put(MemberRpcType.CONTEXT, context, RaftContext.class);
        RaftProperties properties = RaftConfig.properties(settings.folder(), settings.times(), settings.log());
        RaftServer.Builder builder = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(settings.self().toString()))
                .setStateMachineRegistry(_ -> {
                    RaftConfig.setStepDownWait(properties, settings.times());
                    return applier;
                })
                .setProperties(properties)
                .setParameters(parameters)
                .setThreadGroup(new Threads())
                .setOption(reopened ? RaftStorage.StartupOption.RECOVER : RaftStorage.StartupOption.FORMAT);
        Optional<List<RaftMember>> first = reopened ? votes.maker().map(List::of) : members;
        first.ifPresent(all -> builder.setGroup(org.apache.ratis.protocol.RaftGroup.valueOf(
                groupId, all.stream().map(RaftMember::peer).toList())));
        server = builder.build();
        RatisClient client = new RatisClient(server, groupId);
        monitor = new LeaderMonitor(
                settings.name(), server, context, settings.electionTimeoutMillis(), events::notifyWatchers);
        requests = new RaftRequestHandler(server, context, monitor, settings.folder(), this::fail);
        origin = settings.ids().random();
        BatchSubmitter batches = new BatchSubmitter(
                client,
                queue,
                fates,
                new SendWindow(IN_FLIGHT, election::roundTripNanos, settings.clock()),
                origin,
                this::refusal);
        primary = new PrimaryRole(settings, context, batches, events);
        membership = new Membership(this::division, client, election, requests);
        elections = new Elections(this::division, client, candidacy, monitor, requests);
        stallMonitor = new StallMonitor(settings, this::division, context, elections, primary);
        log = new MemberLog(settings, this::division, checkpoints, applier, files, events);
        submitter = Thread.ofPlatform()
                .daemon()
                .name("propose-" + settings.name())
                .uncaughtExceptionHandler((_, cause) -> fail(cause))
                .unstarted(batches);
    }

    /** Whether this member could append and sync an entry as a leader. */
    private boolean canAppend() {
        return files.acceptsEntries()
                && !stall.isStalled()
                && !files.directory().isTruncating();
    }

    private boolean isAlone(List<RaftMember> members) {
        return members.size() == 1 && members.getFirst().id().equals(settings.self());
    }

    /** Creates a group with its first members, or with none on a member that a leader will add. */
    public static RaftGroup create(Settings settings, UUID incarnation, List<RaftMember> members) {
        return open(settings, incarnation, Optional.of(members), false);
    }

    /** Creates a group of one member whose terms continue from an earlier one: drivers ignore a primary whose term went back. */
    public static RaftGroup createAfter(long term, Settings settings, UUID incarnation, RaftMember member) {
        if (term <= 1) {
            return create(settings, incarnation, List.of(member));
        }
        new Votes(settings.folder(), incarnation).beginAt(term + 1, member);
        return reopen(settings, incarnation);
    }

    /** Records that the next group in this directory starts on the data of another, which its first checkpoint replaces. */
    public static void allowResync(Path directory, UUID formerGroup) throws IOException {
        LogRecovery.allowResync(directory, formerGroup);
    }

    /** Opens a group of which this member already has the files. */
    public static RaftGroup reopen(Settings settings, UUID incarnation) {
        return open(settings, incarnation, Optional.empty(), true);
    }

    private static RaftGroup open(
            Settings settings, UUID incarnation, Optional<List<RaftMember>> members, boolean reopened) {
        RatisInternals.bind();
        RaftGroup group = null;
        try {
            group = new RaftGroup(settings, incarnation, members, reopened);
            group.server.start();
            IdleWakeups.remove(group.server, group.division());
            group.awaitReplay();
            if (group.failure != null) {
                throw new IOException(group.failure);
            }
            group.submitter.start();
            group.monitor.start();
            group.stallMonitor.start();
            return group;
        } catch (IOException | RuntimeException failed) {
            if (group != null) {
                group.close();
            }
            throw RaftFailure.opening(settings.name(), settings.folder(), failed);
        }
    }

    /** Waits until the entries that were committed before the restart are applied, so that reads never go back. */
    private void awaitReplay() {
        for (LogPosition applied :
                List.of(settings.state().applied(), settings.state().highestApplied())) {
            if (applied.incarnation().equals(incarnation) && !hasEnded()) {
                log.markCommitted(applied);
            }
        }
        long known = log.commitIndex();
        boolean interrupted = false;
        while (log.appliedIndex() < known && !hasEnded() && !interrupted) {
            LockSupport.parkNanos(REPLAY_POLL_NANOS);
            interrupted = Thread.currentThread().isInterrupted();
        }
    }

    /**
     * Returns the position to which an existing state {@linkplain ReplicatedState#moveTo moves} before its first group starts.
     * It is above the commit index of an empty log, so that Ratis sends new members a checkpoint.
     */
    public static LogPosition firstPosition(UUID incarnation) {
        return new LogPosition(incarnation, 0, FIRST_INDEX);
    }

    /** Returns the random number that marks the entries that this opening of the group proposes. */
    public long origin() {
        return origin;
    }

    public UUID incarnation() {
        return incarnation;
    }

    @Override
    public Optional<Leadership> leadership() {
        return primary.current();
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(Leadership under, List<byte[]> proposals) {
        return propose(under, proposals, 0);
    }

    @Override
    public CompletableFuture<ProposalOutcome> propose(Leadership under, List<byte[]> proposals, long appliedBytes) {
        ProposalQueue.Pending pending =
                new ProposalQueue.Pending(under, proposals, appliedBytes, new CompletableFuture<>());
        if (pending.bytes() > settings.limits().proposalBytes()) {
            return refused(BSON_OBJECT_TOO_LARGE.because(
                    "The write needs %d bytes in the replication log, but the limit is %d. Write fewer or "
                            + "smaller documents at once.",
                    pending.bytes(), settings.limits().proposalBytes()));
        }
        expect(pending.bytes());
        if (queue.isFull(pending)) {
            return refused(TEMPORARILY_UNAVAILABLE
                    .because("Too many writes are waiting for replication. Retry later.")
                    .asOverload());
        }
        synchronized (primary) {
            if (closed || under.isOver() || !under.equals(primary.current().orElse(null))) {
                return refused(refusal());
            }
            queue.add(pending);
        }
        return pending.outcome();
    }

    private CommandException refusal() {
        return closed
                ? SHUTDOWN_IN_PROGRESS.because("the server is shutting down")
                : NOT_WRITABLE_PRIMARY.because("not primary");
    }

    private static CompletableFuture<ProposalOutcome> refused(CommandException reason) {
        return CompletableFuture.completedFuture(new ProposalOutcome.Refused(reason));
    }

    @Override
    public void watch(Runnable changed) {
        events.watch(changed);
    }

    @Override
    public boolean isDistant() {
        return election.roundTripNanos() >= DISTANT_NANOS;
    }

    @Override
    public void expect(long bytes) {
        election.expect(bytes);
    }

    @Override
    public int waiting() {
        return queue.size() + fates.size();
    }

    /** Ratis's threads. Some of them fail when the log is closed under them. */
    private final class Threads extends ThreadGroup {
        Threads() {
            super("raft-" + settings.name());
        }

        @Override
        public void uncaughtException(Thread thread, Throwable failed) {
            if (closed) {
                LOG.debug("{} ended while the replica set was closed", thread.getName(), failed);
            } else {
                // Logging fails if the heap is full, so it comes last.
                if (failed instanceof Error) {
                    fail(failed);
                }
                LogEvent.log(LOG.atError(), 20_000_032, "{thread} failed", thread.getName(), failed);
            }
        }
    }

    /** Reacts to Ratis's notifications. */
    private final class Observer implements EntryApplier.Events {
        @Override
        public void ready(long term) {
            events.execute(() -> primary.begin(division(), term));
        }

        @Override
        public void notLeader() {
            primary.end();
        }

        @Override
        public void changed() {
            events.notifyWatchers();
        }

        @Override
        public void failed(Throwable cause) {
            fail(cause);
        }

        @Override
        public void removed() {
            removed = true;
            changed();
        }

        @Override
        public boolean applied(long bytes, long entries) {
            return settings.log().isTruncationDue(bytes, entries) && log.startTruncation();
        }
    }

    private void fail(Throwable cause) {
        if (!closed && failure == null) {
            failure = cause;
            gate.close();
            elections.withhold(true);
            primary.end();
            events.notifyWatchers();
        }
    }

    @Override
    public Optional<Throwable> failure() {
        long now = settings.clock().nanos();
        if (closed || removed || !hasEnded()) {
            lastRunningNanos = now;
        } else if (now - lastRunningNanos > REMOVAL_NOTICE_NANOS) {
            fail(new RaftFailure("Replication of " + settings.name() + " has stopped; the log has the cause", null));
        }
        return Optional.ofNullable(failure);
    }

    RaftServer.Division division() {
        try {
            return server.getDivision(groupId);
        } catch (IOException gone) {
            throw new RaftFailure("replica set " + settings.name() + " is closed", gone);
        }
    }

    /** Sends the followers the commit index at once, for a caller that is about to wait until one of them has applied a write. */
    public void announceCommit() {
        for (LogAppender appender : appenders) {
            ((PipelinedAppender) appender).announceCommit();
        }
    }

    /** Whether this member has stopped until it is reopened: Ratis closes a failed member, and some removed ones. */
    public boolean hasEnded() {
        LifeCycle.State state = division().getInfo().getLifeCycleState();
        return state.isClosingOrClosed() || state == LifeCycle.State.EXCEPTION;
    }

    /** Returns the metrics of Ratis, and the election timeout. */
    public BsonDocument metrics() {
        return RaftMetrics.of(division()).append("electionTimeoutMillis", new BsonInt64(election.millis()));
    }

    /** Returns for how long the current write to the log has been waiting for the disk, in steps of the heartbeat interval. */
    public long diskWaitMillis() {
        return stall.waitingSamples() * settings.times().heartbeat();
    }

    /** Whether a write to the log has been waiting for so long that this member is unelectable. */
    public boolean isDiskStalled() {
        return stall.isStalled();
    }

    public Membership membership() {
        return membership;
    }

    public Elections elections() {
        return elections;
    }

    public MemberLog log() {
        return log;
    }

    public RaftFiles files() {
        return files;
    }

    /** Whether a reply of {@link #answer} is free of errors. */
    public static boolean isAnswer(byte[] answer) {
        return RaftMessages.isOk(answer);
    }

    /** Handles another member's request. Never throws: the reply carries any error. */
    public byte[] answer(byte[] request) {
        return requests.handle(request);
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        events.close();
        primary.end();
        queue.end();
        monitor.close();
        stallMonitor.close();
        requests.stopInstalling();
        checkpoints.close();
        readAhead.close();
        CacheEviction.stop(server, groupId);
        try {
            server.close();
        } catch (IOException failed) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_028,
                    "Replica set {replicaSet} did not close cleanly",
                    settings.name(),
                    failed);
        }
        join(submitter);
        fates.unknown("this member is shutting down");
    }

    /** Waits for a thread even if interrupted. */
    static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
