package io.ostraka.node.member;

import static io.ostraka.core.error.ErrorCode.INTERRUPTED_AT_SHUTDOWN;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE;

import io.ostraka.command.request.write.Bypass;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Volume;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.memory.SharedJvm;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.QueryTime;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.Closer;
import io.ostraka.core.task.TaskRunner;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.apply.AppliedMark;
import io.ostraka.node.apply.RecordLog;
import io.ostraka.node.apply.RowCounters;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.backup.BackupCheckpoints;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.crud.Editor;
import io.ostraka.node.crud.Inserter;
import io.ostraka.node.disk.Compactor;
import io.ostraka.node.disk.DiskMaintenance;
import io.ostraka.node.disk.Scrubber;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.local.FixedCollection;
import io.ostraka.node.local.Oplog;
import io.ostraka.node.local.Profiles;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.migration.OrphanDeleter;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.transaction.TransactionEnds;
import io.ostraka.node.transaction.TransactionWriters;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.view.RemovedHistory;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.watch.ChangeStreams;
import io.ostraka.node.watch.SharedOplogReader;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.DocumentPreparer;
import io.ostraka.node.write.Indexer;
import io.ostraka.node.write.TablePacker;
import io.ostraka.node.write.Validators;
import io.ostraka.node.write.WriteAdmission;
import io.ostraka.node.write.WriteChecks;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.run.RunContext;
import io.ostraka.replicaset.DamagedMember;
import io.ostraka.replicaset.MembershipTasks;
import io.ostraka.replicaset.RaftFolder;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.SetOpening;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.Ballast;
import io.ostraka.storage.directory.DataFolder;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.DiskMonitor;
import io.ostraka.storage.directory.SpillFolder;
import io.ostraka.storage.directory.Stamp;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;

/** One open member of a replica set. Safe for many threads. */
public final class Member implements AutoCloseable {

    private static final String LOCAL = "local";
    private static final String MARK = "ostraka.applied";
    private static final String LOCAL_MARK = "ostraka.applied-local";

    private final MemberSettings settings;
    private final DataFolder folder;
    private final Engine engine;
    private final StateMachine machine;
    private final AppliedMark mark;
    private final DiskAdmission disk;
    private final DiskMaintenance maintenance;
    private final FsyncLock fsyncLock;
    private final ReplicaSet set;
    private final FormatRaise raise;
    private final TaskRunner runner;

    /** The tasks that run in every state. {@link PrimaryTasks} has those of a primary. */
    private final TaskScope tasks;

    private final PrimaryServices primaryServices;
    private final Compactor compactor;
    private final HybridClock clock;
    private final Snapshots snapshots;
    private final ChangeStreams changeStreams;
    private final Profiles profiles;
    private final WriteUnits units;
    private final Validators validators;
    private final WriteChecks checks;
    private final AtomicWrite atomicWrite;
    private final CollectionWriter collections;
    private final IndexWriter indexes;
    private final SessionWriter sessions;
    private final Transactions transactions;
    private final TransactionWriters transactionWriters;
    private final Inserter inserter;
    private final Editor editor;
    private volatile LongSupplier oplogNeededFrom = () -> -1; // the greatest of all times, unsigned
    private final SpillFolder spilled;
    private final SpillSpace spill;
    private final BackupCheckpoints backups;
    private final Object localLock = new Object();
    private final StoredConcerns concerns;
    private final StoredRules rules;
    private final HistoryRetention history;
    private final MemberErasure erasure;

    private final MemberParameters parameters = new MemberParameters();
    private final OplogBounds oplogBounds = new OplogBounds(this);
    private final ReentrantLock nooping = new ReentrantLock();
    private volatile Member local;
    private volatile boolean closed;

    /** Whether {@link #startMaintenance} was called. Guarded by {@link #localLock}. */
    private boolean maintaining;

    /** Adds each part that needs closing to {@code opened}, so that a failed start leaves no thread or file behind. */
    private Member(
            MemberSettings settings,
            DataFolder folder,
            Engine engine,
            AppliedMark mark,
            Optional<Member> owner,
            Closer opened) {
        this.settings = settings;
        this.folder = folder;
        this.engine = engine;
        this.mark = mark;
        runner = owner.map(Member::taskRunner).orElseGet(() -> new TaskRunner(settings.clock()));
        tasks = runner.newScope();
        opened.add(tasks::close);
        BackgroundScheduler background = runner.pacing();
        clock = new HybridClock(settings.clock());
        disk = owner.map(member -> member.disk).orElseGet(() -> diskAdmission(settings, engine));
        spilled = SpillFolder.open(folder.path(), disk.monitor());
        spill = new FolderSpill(spilled);
        backups = new BackupCheckpoints(
                folder.path().resolve("ostraka.checkpoints"),
                engine,
                () -> oplogNeededFrom.getAsLong() != -1,
                settings.clock(),
                settings.ids());
        machine = StateMachine.open(
                engine, clock, folder.stamp().memberId(), Optional.of(mark), RaftFolder.hasLog(folder.path()));
        opened.add(machine::close);
        snapshots = new Snapshots(engine, machine);
        changeStreams = new ChangeStreams(
                snapshots, new SharedOplogReader(snapshots, tasks, SharedOplogReader.QUEUE_BYTES), settings.ids());

        boolean fresh = machine.applied().index() == 0;
        // The database local belongs to this member alone, and has no settings of its own.
        raise = new FormatRaise(
                folder.path(), settings.consent(), snapshots, () -> owner.isEmpty() && hasReplicatedData());
        raise.stamp(folder, RaftFolder.hasLog(folder.path()));
        set = ReplicaSet.open(new ReplicaSet.Parts(
                settings.setName(),
                folder.stamp().memberId(),
                folder.path(),
                settings.address(),
                engine,
                new ReplicatedData(machine, snapshots, this::atomicWrite, clock),
                disk,
                background,
                settings.clock(),
                settings.ids(),
                settings.replication(),
                settings.opening()));
        opened.add(set::close);

        WriteAdmission admission =
                new WriteAdmission(disk, () -> machine.state().preparedBytes(), settings.clock());
        Indexer indexer = new Indexer(context(() -> {}));
        units = new WriteUnits(set.group(), snapshots, clock, admission, indexer, raise::checkWritable);
        checks = new WriteChecks(snapshots, settings.guard());
        atomicWrite = new AtomicWrite(units, settings.ids());
        collections = new CollectionWriter(units, snapshots, checks, settings.ids(), settings.clock());
        indexes = new IndexWriter(units, snapshots, checks, collections, background, spill);
        sessions = new SessionWriter(
                units,
                snapshots,
                collections,
                settings.clock(),
                (lsid, number) -> transactions().overtaken(lsid, number));
        transactions = new Transactions(units, sessions, settings.clock());
        validators = Validators.in(() -> context(() -> {}));
        DocumentPreparer preparer = new DocumentPreparer(
                settings.ids(), validators, snapshots::search, settings.guard(), units::clockReading);
        transactionWriters = new TransactionWriters(transactions, snapshots, checks, preparer, collections, sessions);
        inserter = new Inserter(units, checks, preparer, collections, transactionWriters);
        editor = new Editor(units, snapshots, checks, preparer, inserter, transactionWriters);
        set.resumeRecovery();
        if (set.group().isAlone()) {
            Operation initialize = internal("initialize", Deadline.never(settings.clock()));
            if (fresh && owner.isEmpty()) {
                upgradeFormat(initialize);
            }
            raise.run(atomicWrite, _ -> {}, initialize);
        }
        closeRemovedHistory();
        stampFormat();
        compactor = new Compactor(engine, machine, snapshots, tasks, settings.clock());
        rules = new StoredRules(this);
        history = new HistoryRetention(
                engine,
                machine,
                snapshots,
                disk.monitor(),
                // The database local keeps the shortest history.
                () -> owner.isPresent()
                        ? OptionalLong.of(0)
                        : rules.all().parameters().historyWindowSeconds(),
                rules::deletedDataRetention);
        maintenance = new DiskMaintenance(
                engine,
                machine,
                compactor,
                set::raft,
                set::askForNoop,
                disk.monitor(),
                low -> history.limits(transactions.oldestSnapshot(), low),
                background);
        fsyncLock = new FsyncLock(
                engine.files(),
                set,
                admission.gate(),
                () -> owner.isPresent() ? Optional.empty() : Optional.of(local().fsyncLock));
        machine.statistics().rowCounters().countUnless(this::isLeader);
        if (owner.isEmpty()) {
            settings.resources().pendingWrites().register(engine, settings.setName(), admission::pendingDiskBytes);
            opened.add(() -> settings.resources().pendingWrites().unregister(engine));
        }
        profiles = new Profiles(snapshots);
        concerns = new StoredConcerns(this);
        snapshots.show(new Oplog(() -> oplogBounds.get().bytes()));
        snapshots.show(new FixedCollection("system.replset", 1, new BsonDocument(), this::shownConfig));
        primaryServices = new PrimaryServices(set.group(), runner);
        primaryServices.add(_ -> {
            raise.run(
                    atomicWrite, set.format()::checkMembers, internal("raiseFormat", Deadline.never(settings.clock())));
            var _ = rules.read(); // The raise can set cluster parameters.
            return () -> {};
        });
        OplogTruncator oplog =
                new OplogTruncator(units, snapshots, settings.clock(), oplogBounds, () -> oplogNeededFrom.getAsLong());
        primaryServices.add(term -> PrimaryTasks.start(this, oplog, term));
        erasure = new MemberErasure(this, machine, oplog, tasks);
    }

    private static DiskAdmission diskAdmission(MemberSettings settings, Engine engine) {
        StorageResources resources = settings.resources();
        engine.tuneCompaction(); // Measures the tables, on which the reserve depends.
        return new DiskAdmission(
                new DiskMonitor(
                        engine.files()::usage,
                        resources.limits().diskReserveBytes(),
                        ballast(settings),
                        settings.clock()),
                resources.pendingWrites()::bytes);
    }

    private static Ballast ballast(MemberSettings settings) {
        return settings.resources().ballast(settings.folder());
    }

    private List<RawDocument> shownConfig() {
        return set.config().map(config -> RawDocument.of(config.toBson())).stream()
                .toList();
    }

    /**
     * From now on asked before the oplog is cut.
     *
     * @param floor the least cluster time whose rows somebody must still follow; -1 for none
     */
    public void keepOplogFrom(LongSupplier floor) {
        oplogNeededFrom = floor;
    }

    /**
     * Opens a member. A set of its own it leads when this returns.
     *
     * @param fresh the stamp of a folder that has none yet
     * @throws io.ostraka.storage.directory.FolderRefused if the folder is in use, of another format, or of something else
     */
    public static Member open(MemberSettings settings, java.util.function.Supplier<Stamp> fresh) {
        return openOrResync(settings, fresh, _ -> false);
    }

    /** Opens a member. It starts empty instead if its files do not open and {@code canResync} accepts that error. */
    public static Member openOrResync(
            MemberSettings settings, Supplier<Stamp> fresh, Predicate<RuntimeException> canResync) {
        FormatRaise.checkStamp(settings.folder(), settings.consent());
        ballast(settings).releaseIfFull();
        DamagedMember damaged = new DamagedMember(settings.folder(), settings.address());
        if (damaged.isHalfMoved()) {
            damaged.setAside(fresh.get(), "an earlier start found damage");
        }
        Member member;
        try {
            member = open(settings, fresh, Optional.empty());
        } catch (RuntimeException e) {
            if (e instanceof FormatRaise.UpgradeRequired || !settings.opening().waits() || !canResync.test(e)) {
                throw e;
            }
            damaged.setAside(fresh.get(), String.valueOf(e.getMessage()));
            member = open(settings, fresh, Optional.empty());
        }
        try {
            if (member.hasLocal()) {
                var _ = member.local(); // Reports damage at startup.
            }
            return member;
        } catch (RuntimeException e) {
            member.close();
            throw e;
        }
    }

    /** Opens a member's replicated store or, with an {@code owner}, the store of its database {@code local}. */
    private static Member open(MemberSettings settings, Supplier<Stamp> fresh, Optional<Member> owner) {
        DataFolder folder = DataFolder.open(settings.folder(), settings.program(), fresh);
        try (Closer opened = new Closer()) {
            opened.add(folder::close);
            if (owner.isEmpty()) {
                SharedJvm.addMember(folder);
                opened.add(() -> SharedJvm.remove(folder));
            }
            folder.warnIfSplit();
            Engine engine = folder.openStore(settings.resources(), RaftFolder.hasLog(folder.path()));
            opened.add(engine::close);
            AppliedMark mark = new AppliedMark(
                    owner.isPresent()
                            ? folder.path().resolveSibling(LOCAL_MARK)
                            : folder.path().resolve(MARK));
            opened.add(mark::close);
            Member member = new Member(settings, folder, engine, mark, owner, opened);
            opened.keepOpen();
            return member;
        }
    }

    public MemberSettings settings() {
        return settings;
    }

    /** The data format this member may write; see {@link io.ostraka.replicaset.FormatVersion}. */
    public int formatVersion() {
        return set.format().current();
    }

    /** Enables the newest data format for the replica set. */
    public void upgradeFormat(Operation operation) {
        set.format().upgrade(operation);
        stampFormat();
        raise.resumeUserCopies(atomicWrite(), operation);
    }

    /** Ends the period that a restore has removed, before this member serves its first request. */
    private void closeRemovedHistory() {
        RemovedHistory removed = RemovedHistory.read(snapshots);
        if (removed.hasOpenPeriod() && set.group().isAlone()) {
            BsonDocument closed =
                    removed.closedAt(new BsonTimestamp(units.clockReading())).toBson();
            Operation operation = internal("restore", Deadline.never(settings.clock()));
            var _ = atomicWrite().run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> {
                write.put(Catalog.SET_CONFIG, closed);
                return true;
            });
        }
    }

    /** A stored format counts as data, because the other members of an empty replica set may not read a newer one. */
    private boolean hasReplicatedData() {
        try (Snapshot snapshot = snapshots.open()) {
            return StoredFormat.read(snapshots) > DataFormat.FIRST || !UserOnlyData.matches(snapshot, true);
        }
    }

    /** The previous release must refuse the directory before it holds anything that it cannot read. */
    private void stampFormat() {
        folder.raiseFormat(formatVersion());
    }

    /** Returns the error after which this member must be stopped. */
    public Optional<Throwable> failure() {
        return engine.failure()
                .or(set.group()::failure)
                .or(raise::failure)
                .or(() -> Optional.ofNullable(local).flatMap(Member::failure));
    }

    /** Starts the tasks that run on every member. They read parameters, so the startup values must be set first. */
    public void startMaintenance() {
        tasks.task("disk-maintenance").onPlatformThread().start(Trigger.after(Duration.ofSeconds(1)), maintenance);
        tasks.task("cache-expiry").every(Duration.ofHours(1), _ -> {
            engine.forgetUnusedEmptyRanges();
            snapshots.pruneCounters();
            units.indexer().retain(snapshots.catalog());
            validators.retain(snapshots.catalog());
        });
        if (!settings.opening().equals(SetOpening.ALONE)) {
            new MembershipTasks(set).start(tasks);
        }
        synchronized (localLock) {
            maintaining = true;
            Optional.ofNullable(local).ifPresent(Member::startMaintenance);
        }
    }

    /** Releases expired and idle resources. Called once a second. */
    public void runMaintenance() {
        long now = settings.clock().nanos();
        transactions().expire(now);

        backups.expire();
        erasure.startIfEnabled();
        int unused = engine.releaseIdleIterators();
        engine.files().unlessFrozen(() -> {
            engine.tuneCompaction();
            engine.shareResources();
            set.raft().ifPresent(group -> group.log().resizeCache());
            set.runMaintenance();
            stampFormat();
        });
        var _ = disk.monitor().status(); // Releases the ballast of an idle member too.

        Optional.ofNullable(local).ifPresent(Member::runMaintenance);
    }

    /** Truncates a log of this member only. Does nothing under {@code fsyncLock}. */
    public void truncate(RecordLog log, RecordLog.Position position) {
        engine.files().unlessFrozen(() -> machine.truncate(log, position));
    }

    public TaskRunner taskRunner() {
        return runner;
    }

    public BackgroundScheduler background() {
        return runner.pacing();
    }

    public Compactor compactor() {
        return compactor;
    }

    public DiskMaintenance maintenance() {
        return maintenance;
    }

    public Scrubber scrubber() {
        return maintenance.scrubber();
    }

    public FsyncLock fsyncLock() {
        return fsyncLock;
    }

    /** Measures the volume of the data directory. */
    public Volume disk() {
        return Volume.of(folder.path());
    }

    public DiskMonitor diskMonitor() {
        return disk.monitor();
    }

    public BackupCheckpoints backups() {
        return backups;
    }

    public Stamp stamp() {
        return folder.stamp();
    }

    /** The hybrid clock of this member; the dispatcher hears and tells times by it. */
    public HybridClock clock() {
        return clock;
    }

    /** The present state. Closed by the caller. */
    public Snapshot snapshot() {
        return snapshots.open();
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public ChangeStreams changeStreams() {
        return changeStreams;
    }

    /** How many writes of others were applied here. */
    public RowCounters rowCounters() {
        return machine.statistics().rowCounters();
    }

    /** What the profiler has seen. */
    public Profiles profiles() {
        return profiles;
    }

    /** The store, for what reports on it. */
    public Engine engine() {
        return engine;
    }

    /** Begins this member's writes. */
    public WriteUnits writeUnits() {
        return units;
    }

    public WriteChecks writeChecks() {
        return checks;
    }

    /** The space in which large sorts and groups spill to disk. */
    public SpillSpace spill() {
        return spill;
    }

    /** Whether it leads its set, so that it takes writes. */
    public boolean isLeader() {
        return set.group().leadership().isPresent();
    }

    /** Returns a check that throws once the current period as primary has ended. On a secondary it never throws. */
    public Runnable stepDownCheck() {
        var leadership = set.group().leadership();
        return () -> {
            if (leadership.isPresent() && leadership.get().isOver()) {
                throw INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because("The primary stepped down during the operation");
            }
        };
    }

    /**
     * The store of the database {@code local}, which is this member's own and not replicated: a member of its own, alone.
     * Made when it is asked for first, closed with this one.
     */
    public Member local() {
        synchronized (localLock) {
            if (local == null) {
                if (closed) {
                    throw INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown");
                }
                Path own = folder.path().resolve(LOCAL);
                MemberSettings alone = new MemberSettings(
                        own,
                        settings.program(),
                        settings.setName(),
                        settings.address(),
                        settings.resources(),
                        settings.replication(),
                        settings.oplog(),
                        PlacementGuard.OPEN,
                        SetOpening.ALONE,
                        FormatRaise.Consent.OPERATOR,
                        settings.clock(),
                        settings.ids());
                local = open(
                        alone,
                        () -> Stamp.fresh(
                                settings.program(),
                                folder.stamp().clusterId(),
                                folder.stamp().memberId()),
                        Optional.of(this));
                snapshots.shown().values().forEach(local.snapshots::show); // listed there, and read here
                scrubber().include(local.scrubber());
                if (maintaining) {
                    local.startMaintenance();
                }
            }
            return local;
        }
    }

    /** Whether anything was ever written to {@code local}. */
    public boolean hasLocal() {
        return Files.exists(folder.path().resolve(LOCAL))
                || Files.exists(folder.path().resolve(LOCAL_MARK));
    }

    /** The set it belongs to. */
    public ReplicaSet set() {
        return set;
    }

    /** The services that run while this member is primary. */
    public PrimaryServices primaryServices() {
        return primaryServices;
    }

    public long uptimeSeconds() {
        return set.uptimeSeconds();
    }

    public Inserter inserter() {
        return inserter;
    }

    public Editor editor() {
        return editor;
    }

    public Inserter inserter(Bypass bypass) {
        return inserter.bypassing(bypass);
    }

    public Editor editor(Bypass bypass) {
        return editor.bypassing(bypass);
    }

    public CollectionWriter collections() {
        return collections;
    }

    public IndexWriter indexes() {
        return indexes;
    }

    /** How much of the oplog is kept. */
    public OplogBounds oplogBounds() {
        return oplogBounds;
    }

    /** The concerns of requests that name none. */
    public MemberParameters parameters() {
        return parameters;
    }

    public HistoryRetention history() {
        return history;
    }

    public MemberErasure erasure() {
        return erasure;
    }

    public StoredRules rules() {
        return rules;
    }

    public StoredConcerns concerns() {
        return concerns;
    }

    /** The multi-document transactions of clients. */
    public Transactions transactions() {
        return transactions;
    }

    /** Prepares, commits and aborts transactions. */
    public TransactionEnds transactionEnds() {
        return new TransactionEnds(units, snapshots, settings.clock(), transactions, sessions, collections);
    }

    public TransactionWriters transactionWriters() {
        return transactionWriters;
    }

    /** Keeps the records of retryable writes. */
    public SessionWriter sessions() {
        return sessions;
    }

    public AtomicWrite atomicWrite() {
        return atomicWrite;
    }

    public MigrationWriter mover() {
        return new MigrationWriter(units, collections, new TablePacker(engine.files()), settings.clock());
    }

    public OrphanDeleter orphanDeleter() {
        return new OrphanDeleter(units);
    }

    /**
     * Evaluates under locks and applies in one proposal; see {@link AtomicWrite#run}.
     *
     * @param collections those read to decide, or written
     * @param ownershipOf those whose ownership is changed
     */
    public <T> T transact(
            Collection<Namespace> collections,
            Collection<Namespace> ownershipOf,
            Operation operation,
            AtomicWrite.Body<T> body) {
        return atomicWrite.run(collections, ownershipOf, operation, body);
    }

    /** Replicates a row that changes nothing, and waits until it is applied: everything decided before is then, too. */
    public void noop(Operation operation) {
        atomicWrite().noop(operation);
    }

    /** Commits a no-op whose oplog entry has a message. */
    public void note(BsonDocument message, Operation operation) {
        atomicWrite().note(message, operation);
    }

    /** Commits a no-op, unless a write at or after the time is applied. Concurrent callers share one. */
    public void noopAfter(BsonTimestamp time, Operation operation) {
        operation.awaitLock(nooping, Timeouts.CLUSTER_TIME.nanos());
        try {
            if (Long.compareUnsigned(snapshots().time(), time.getValue()) < 0) {
                noop(operation);
            }
        } finally {
            nooping.unlock();
        }
    }

    /** What a query may know of the world, for an operation. */
    public RunContext context(RunContext.Interruption interruption) {
        QueryTime now = interruption
                .queryTime()
                .orElseGet(() -> new QueryTime(settings.clock().wallMillis(), clock.clusterTime()));
        return new RunContext(
                        now.nowMillis(),
                        now.clusterTime(),
                        interruption,
                        // Few queries draw numbers, and a seed of their own costs as much as a read.
                        interruption.isRepeatable()
                                ? new Random(settings.setName().hashCode())
                                : settings.ids()::random,
                        parameters.limits())
                .with(spill);
    }

    /** An operation of the server itself. */
    public Operation internal(String name, Deadline deadline) {
        return Operation.ofProcess(name, "admin", deadline);
    }

    /** Steps down, waits for pending proposals and background tasks, and closes the store. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        Closer.runAll(
                this::closeLocal,
                () -> settings.resources().pendingWrites().unregister(engine),
                tasks::end,
                engine.files()::unfreeze,
                set::close,
                machine.progress()::close,
                primaryServices::close,
                machine::close,
                engine::close,
                tasks::close, // Closing the engine has ended a running compaction.
                mark::close,
                spilled::close,
                folder::close,
                () -> SharedJvm.remove(folder));
    }

    private void closeLocal() {
        synchronized (localLock) {
            if (local != null) {
                local.close();
            }
        }
    }
}
