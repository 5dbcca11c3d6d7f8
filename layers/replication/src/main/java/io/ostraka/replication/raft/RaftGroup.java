package io.ostraka.replication.raft;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.NOT_WRITABLE_PRIMARY;
import static io.ostraka.core.error.ErrorCode.SHUTDOWN_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.TEMPORARILY_UNAVAILABLE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.replication.Fate;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ProposalQueue;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.ReplicationLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A group of members on Raft, seen from one of them. */
public final class RaftGroup implements ReplicaGroup {
    private static final Logger LOG = LoggerFactory.getLogger(RaftGroup.class);

    private static final long FIRST_INDEX = 10;

    /** Uncommitted entries on a fast network. More would only make smaller batches. */
    private static final int IN_FLIGHT = 2;

    /** Ratis closes a removed member first and reports the removal afterwards. */
    private static final long REMOVAL_NOTICE_NANOS = 10_000_000_000L;

    private static final long DISTANT_NANOS = 10_000_000;
    private static final long REPLAY_LOOK_NANOS = 5_000_000;

    /**
     * What a member needs for its part.
     *
     * @param name for threads and the log
     * @param self this member's own id
     * @param folder where the log and the checkpoints lie; this group's alone
     * @param noOp makes the bytes of a leader's first entry, which the state takes as changing nothing
     * @param electionTimeoutMillis the configured timeout, or 0 for an adaptive one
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
            RaftLimits log,
            Clock clock,
            Ids ids) {}

    private final Settings settings;
    private final UUID incarnation;
    private final RaftGroupId groupId;
    private final RaftPeerId peerId;

    private final ProposalQueue queue;
    private final Fates fates = new Fates();
    private final Votes votes;

    private final ExecutorService events;
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();
    private final AtomicBoolean savingAsked = new AtomicBoolean();
    private final Thread submitter;
    private final BatchSubmitter batches;
    private final RatisClient client;
    private final ElectionTimeout election;
    private final LeaderMonitor monitor;
    private final RaftRequestHandler requests;
    private final RaftServer server;
    private final EntryApplier applier;
    private final RaftFiles files;
    private final Candidacy candidacy;
    private Leadership candidate;
    private volatile Thread saver;
    private volatile Leadership leadership;
    private volatile boolean withheld;
    private volatile boolean duplicate;
    private volatile boolean closed;
    private volatile boolean removed;
    private volatile Throwable failure;
    private volatile long lastRunningNanos;

    private RaftGroup(Settings settings, UUID incarnation, Optional<List<RaftMember>> members, boolean reopened)
            throws IOException {
        this.settings = settings;
        this.incarnation = incarnation;
        Files.createDirectories(settings.folder());
        votes = new Votes(settings.folder(), incarnation);
        KeptConfiguration configuration = new KeptConfiguration(settings.folder(), incarnation);
        groupId = RaftGroupId.valueOf(incarnation);
        peerId = RaftPeerId.valueOf(settings.self().toString());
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
        events = Executors.newSingleThreadExecutor(Thread.ofPlatform()
                .daemon()
                .name("raft-events-" + settings.name())
                .factory());
        Parameters parameters = new Parameters();
        LogRetention retention = new LogRetention(directory, settings.log(), settings.clock());
        IncomingCheckpoint incoming = new IncomingCheckpoint(directory, settings.state());
        files = new RaftFiles(directory, settings.state(), retention, settings.clock());
        applier = new EntryApplier(
                incarnation, settings.state(), configuration, fates, retention, incoming, files, new Observer());
        election = new ElectionTimeout(settings.times(), settings.clock());
        candidacy = new Candidacy(settings.clock(), () -> !withheld && !duplicate && files.acceptsEntries());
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
                new CheckpointRenewal(this::startCheckpoint, retention, settings.clock()));
        parameters.put(MemberRpcType.CONTEXT, context, RaftContext.class);
        RaftProperties properties = RaftConfig.properties(settings.folder(), settings.times(), settings.log());
        RaftServer.Builder builder = RaftServer.newBuilder()
                .setServerId(peerId)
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
        client = new RatisClient(server, groupId);
        monitor = new LeaderMonitor(
                settings.name(), server, context, settings.electionTimeoutMillis(), () -> onEvents(this::tell));
        requests = new RaftRequestHandler(server, context, monitor);
        batches = new BatchSubmitter(
                client,
                queue,
                fates,
                new SendWindow(IN_FLIGHT, election::roundTripNanos, settings.clock()),
                settings.ids().random(),
                this::refusal);
        submitter = Thread.ofPlatform()
                .daemon()
                .name("propose-" + settings.name())
                .uncaughtExceptionHandler((_, cause) -> fail(cause))
                .unstarted(batches);
    }

    private boolean isAlone(List<RaftMember> members) {
        return members.size() == 1 && members.getFirst().id().equals(settings.self());
    }

    /**
     * Makes a new group.
     *
     * @param incarnation the new group's own
     * @param members the first ones; none for a member that a leader will add
     */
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

    /** Opens a group this member has part in already. */
    public static RaftGroup reopen(Settings settings, UUID incarnation) {
        return open(settings, incarnation, Optional.empty(), true);
    }

    private static RaftGroup open(
            Settings settings, UUID incarnation, Optional<List<RaftMember>> members, boolean reopened) {
        RaftGroup group = null;
        try {
            group = new RaftGroup(settings, incarnation, members, reopened);
            group.server.start();
            group.awaitReplay();
            if (group.failure != null) {
                throw new IOException(group.failure);
            }
            group.submitter.start();
            group.monitor.start();
            return group;
        } catch (IOException | RuntimeException failed) {
            if (group != null) {
                group.close();
            }
            throw RaftFailure.opening(settings.name(), settings.folder(), failed);
        }
    }

    /**
     * Waits until what this member knew to be decided when it stopped is applied. A killed one may have written its state
     * long before: it would show less than it has shown already.
     */
    private void awaitReplay() {
        long known = division().getRaftLog().getLastCommittedIndex();
        boolean interrupted = false;
        while (applier.getLastAppliedTermIndex().getIndex() < known && !hasEnded() && !interrupted) {
            LockSupport.parkNanos(REPLAY_LOOK_NANOS);
            interrupted = Thread.currentThread().isInterrupted();
        }
    }

    /**
     * What a state that had no such log takes as its place before the first start of a new group
     * ({@link ReplicatedState#moveTo}). Above what Ratis takes an empty log to have decided, so that a new member is sent the
     * state and not told that it has it.
     */
    public static LogPosition firstPosition(UUID incarnation) {
        return new LogPosition(incarnation, 0, FIRST_INDEX);
    }

    public UUID incarnation() {
        return incarnation;
    }

    @Override
    public Optional<Leadership> leadership() {
        return Optional.ofNullable(leadership);
    }

    @Override
    public CompletableFuture<Fate> propose(Leadership under, List<byte[]> proposals) {
        return propose(under, proposals, 0);
    }

    @Override
    public CompletableFuture<Fate> propose(Leadership under, List<byte[]> proposals, long appliedBytes) {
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
            return refused(
                    TEMPORARILY_UNAVAILABLE.because("Too many writes are waiting for replication. Retry later."));
        }
        synchronized (this) {
            if (closed || under.isOver() || leadership != under) {
                return refused(refusal());
            }
            queue.add(pending);
        }
        return pending.fate();
    }

    private CommandException refusal() {
        return closed
                ? SHUTDOWN_IN_PROGRESS.because("the server is shutting down")
                : NOT_WRITABLE_PRIMARY.because("not primary");
    }

    private static CompletableFuture<Fate> refused(CommandException reason) {
        return CompletableFuture.completedFuture(new Fate.Refused(reason));
    }

    @Override
    public void watch(Runnable changed) {
        watchers.add(changed);
        onEvents(changed);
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

    /** Follows what Ratis tells. */
    private final class Observer implements EntryApplier.Events {
        @Override
        public void ready() {
            onEvents(RaftGroup.this::begin);
        }

        @Override
        public void notLeader() {
            endLeadership();
        }

        @Override
        public void changed() {
            onEvents(RaftGroup.this::tell);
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
        public void applied(long bytes, long entries) {
            boolean due = bytes >= settings.log().checkpointBytes()
                    || entries >= settings.log().checkpointEntries();
            if (due) {
                startCheckpoint();
            }
        }
    }

    private synchronized void startCheckpoint() {
        if (!closed && savingAsked.compareAndSet(false, true)) {
            saver = Thread.ofPlatform()
                    .daemon()
                    .name("checkpoint-" + settings.name())
                    .start(this::saveInBackground);
        }
    }

    private void saveInBackground() {
        try {
            settings.state().prepareSave();
        } catch (RuntimeException e) {
            // If storage has failed, the checkpoint fails too and stops the member.
            LOG.debug("Cannot prepare a checkpoint", e);
        }
        onEvents(() -> {
            CompletableFuture<Void> unused = save().whenComplete((_, _) -> savingAsked.set(false));
        });
    }

    private void fail(Throwable cause) {
        if (!closed && failure == null) {
            failure = cause;
            withheld = true;
            endLeadership();
            onEvents(this::tell);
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

    private void onEvents(Runnable action) {
        if (!closed) {
            events.execute(() -> {
                try {
                    action.run();
                } catch (RuntimeException failed) {
                    LogEvent.log(
                            LOG.atWarn(),
                            20_000_031,
                            "Handling an event of replica set {replicaSet} failed",
                            settings.name(),
                            failed);
                }
            });
        }
    }

    private void tell() {
        watchers.forEach(Runnable::run);
    }

    /** Leads once an entry of its own is applied: then everything before it is, too. */
    private void begin() {
        if (!candidacy.mayBePrimary(division())) {
            leadAsInterim(division());
            return;
        }
        Leadership next = new Leadership(incarnation, info().getCurrentTerm());
        candidacy.recordPrimary(next.term());
        try {
            votes.note(next.term(), peerId.toString()); // a member that is the only one asks nobody for a vote
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        synchronized (this) {
            if (closed) {
                return;
            }
            candidate = next;
        }
        CompletableFuture<Fate> applied = new CompletableFuture<>();
        CompletableFuture<Void> unused = applied.thenAccept(fate -> {
            if (fate instanceof Fate.Applied) {
                synchronized (this) {
                    if (candidate != next) {
                        return;
                    }
                    candidate = null;
                    leadership = next;
                }
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_030,
                        "Became primary of {replicaSet} in term {term}",
                        settings.name(),
                        next.term());
                onEvents(this::tell);
            }
        });
        batches.submit(next.term(), List.of(settings.noOp().get()), List.of(new Fates.Waiter(applied, 1)), 0);
    }

    private void leadAsInterim(RaftServer.Division division) {
        InterimLeader interim = new InterimLeader(division, election, settings.times());
        Thread.startVirtualThread(() -> {
            interim.handOver(() -> candidacy.mayBePrimary(division));
            onEvents(() -> {
                if (interim.isLeader()) {
                    begin();
                }
            });
        });
    }

    private void endLeadership() {
        Leadership over;
        synchronized (this) {
            candidate = null;
            over = leadership;
            leadership = null;
        }
        if (over != null) {
            over.end();
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_029,
                    "Stepped down as primary of {replicaSet} after term {term}",
                    settings.name(),
                    over.term());
            onEvents(this::tell);
        }
    }

    RaftServer.Division division() {
        try {
            return server.getDivision(groupId);
        } catch (IOException gone) {
            throw new RaftFailure("replica set " + settings.name() + " is closed", gone);
        }
    }

    private DivisionInfo info() {
        return division().getInfo();
    }

    /** Who leads, as far as this member knows. */
    public Optional<UUID> leader() {
        return Optional.ofNullable(info().getLeaderId()).map(RaftMember::idOf);
    }

    /** Returns the election timeout in effect. On the primary, it is the longest of the secondaries'. */
    public long electionTimeoutMillis() {
        election.configure(settings.electionTimeoutMillis().getAsLong());
        return election.millis();
    }

    /** Returns the position of the last entry in the log, committed or not. */
    public LogPosition logEnd() {
        TermIndex last = Optional.ofNullable(division().getRaftLog().getLastEntryTermIndex())
                .filter(end ->
                        end.getIndex() >= applier.getLastAppliedTermIndex().getIndex())
                .orElseGet(applier::getLastAppliedTermIndex);
        return new LogPosition(incarnation, Math.max(0, last.getTerm()), Math.max(0, last.getIndex()));
    }

    /** The latest term this member knows. */
    public long term() {
        return info().getCurrentTerm();
    }

    /** The members, as this one knows them. */
    public List<RaftMember> members() {
        List<RaftMember> members = new ArrayList<>();
        var configuration = division().getRaftConf();
        for (RaftPeer peer : configuration.getAllPeers(RaftPeerRole.FOLLOWER)) {
            members.add(new RaftMember(RaftMember.idOf(peer.getId()), peer.getAddress(), peer.getPriority(), true));
        }
        for (RaftPeer peer : configuration.getAllPeers(RaftPeerRole.LISTENER)) {
            members.add(new RaftMember(RaftMember.idOf(peer.getId()), peer.getAddress(), peer.getPriority(), false));
        }
        return members;
    }

    /**
     * Whether this member has the configuration that made it one. Until then it may be unable to stand for election, though the
     * others count it: the change is decided when a majority without it has it.
     */
    public boolean isSettled() {
        var configuration = division().getRaftConf();
        boolean votes = configuration.getPeer(peerId) != null;
        boolean listens = configuration.getPeer(peerId, RaftPeerRole.LISTENER) != null;
        return info().getLifeCycleState() == LifeCycle.State.RUNNING
                && configuration.getPreviousPeers().isEmpty()
                && (votes || listens);
    }

    /** Whether this member takes no part any more until it is opened again: Ratis closes a failed member, and some removed ones. */
    public boolean hasEnded() {
        LifeCycle.State state = info().getLifeCycleState();
        return state.isClosingOrClosed() || state == LifeCycle.State.EXCEPTION;
    }

    /** Whether this member's removal is in its log. A voter still votes, in case the removal was interrupted. */
    public boolean isLeaving() {
        return JointConfiguration.isLeaving(division());
    }

    public RaftControl control() {
        return new RaftControl(division(), election, requests, candidacy, monitor);
    }

    /**
     * Has the members replaced; one voter more or less at a time. Done when the new configuration is decided; new members
     * have caught up then. Fails if this member does not lead.
     */
    public CompletableFuture<Void> setMembers(List<RaftMember> members) {
        return client.setMembers(division().getRaftConf(), members);
    }

    /** Hands the leadership to another member that is caught up; to any, if none is named. */
    public CompletableFuture<Void> transfer(Optional<UUID> to, long timeoutMillis) {
        return client.transferLeadership(to, timeoutMillis);
    }

    /** Keeps this member from becoming primary for a time. 0 ends the freeze. */
    public void freeze(long millis) {
        candidacy.freeze(millis);
    }

    /** Freezes this member while it is in maintenance mode. */
    public void setMaintenance(boolean on) {
        candidacy.setMaintenance(on);
    }

    /** Has this member not ask for votes until it is told otherwise. */
    public void withhold(boolean is) {
        withheld = is;
    }

    /** Whether this member currently declines to become primary. */
    public boolean isFrozen() {
        return !candidacy.isElectable();
    }

    /** A duplicate, whose original is running too, does not stand for election. */
    public void setDuplicate(boolean is) {
        duplicate = is;
    }

    /** Returns the metrics of Ratis, and the election timeout. */
    public BsonDocument metrics() {
        return RaftMetrics.of(division()).append("electionTimeoutMillis", new BsonInt64(election.millis()));
    }

    public RaftFiles files() {
        return files;
    }

    /** Returns the files that the committed log and the checkpoint have lost. Adjacent segments count as one. */
    public List<Path> missingFiles() throws IOException {
        if (closed) {
            return List.of();
        }
        List<Path> missing = new ArrayList<>(files.missingSegments(division().getRaftLog()));
        SnapshotInfo checkpoint = applier.getLatestSnapshot();
        if (checkpoint != null) {
            missing.addAll(Checkpoints.missingFiles(checkpoint));
        }
        return applier.isIdle() && Objects.equals(checkpoint, applier.getLatestSnapshot()) ? missing : List.of();
    }

    /** Whether the log is on disk, all committed entries are applied, and no request or checkpoint is changing files. */
    public boolean isIdle() {
        var log = division().getRaftLog();
        return !files.hasWriters()
                && applier.isIdle()
                && log.getFlushIndex() >= log.getNextIndex() - 1
                && applier.getLastAppliedTermIndex().getIndex() >= log.getLastCommittedIndex();
    }

    /** Whether {@link #save} would do nothing, because no entry was applied since the last checkpoint. */
    public boolean isCheckpointCurrent() {
        return applier.isCheckpointCurrent();
    }

    /** Saves this member's state now, and cuts its log behind it. */
    public CompletableFuture<Void> save() {
        return client.takeCheckpoint(settings.times().request() * 100);
    }

    /** Whether what {@link #answer} gave says that nothing went wrong. */
    public static boolean isAnswer(byte[] answer) {
        return RaftMessages.isOk(answer);
    }

    /** Answers a call of another member. Never throws: what went wrong is in the answer. */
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
        endLeadership();
        queue.end();
        monitor.close();
        requests.stopInstalling();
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
        Optional.ofNullable(saver).ifPresent(RaftGroup::join);
        fates.unknown("this member is shutting down");
        events.shutdown();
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
