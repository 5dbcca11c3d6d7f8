package io.ostraka.node.member;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.admin.ClusterRules;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.storage.directory.DataFolder;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Raises a member's data to {@link DataFormat#FLOOR}, before its first write as primary. No data is rewritten. Thread-safe. */
@NullMarked
public final class FormatRaise {
    private static final Logger LOG = LoggerFactory.getLogger(FormatRaise.class);

    /** While a data directory has this file, its member runs no JavaScript. */
    public static final String NO_SCRIPTS_FILE = "ostraka.noscripting";

    private static final int FIRST_WITH_SCRIPTS = 8;
    private static final int FIRST_WITH_LONG_HISTORY = 9;
    private static final int FIRST_WITH_GUARDED_SHARDS = 11;
    private static final int SHORT_HISTORY_SECONDS = 300;
    private static final Namespace SETTINGS = new Namespace("config", "settings");
    private static final Namespace SHARDS = new Namespace("config", "shards");

    /** While {@code config.settings} has this document, the config servers leave the users of the shards alone. */
    private static final BsonString USER_COPIES_PAUSED = new BsonString("userCopiesPaused");

    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");
    private static final ScopedValue<Boolean> RAISING = ScopedValue.newInstance();

    /** Why a member may raise its data, after which the release that wrote it cannot open it. */
    public enum Consent {
        /** Other processes may still run that release. */
        NONE,
        /** This process holds the whole deployment. */
        SOLE_PROCESS,
        /** The operator has passed {@code --upgrade}. */
        OPERATOR
    }

    /** The data is below the floor, and intact. */
    public static final class UpgradeRequired extends FolderRefused {
        private static final long serialVersionUID = 1L;

        UpgradeRequired(Path directory, int format) {
            super("The directory " + directory + " has data format " + format + ", but this release needs format "
                    + DataFormat.FLOOR + ". Either upgrade the deployment to " + DataFormat.FLOOR_RELEASE
                    + " and run setFeatureCompatibilityVersion there, or stop every process and start each member with --upgrade."
                    + (format < FIRST_WITH_SCRIPTS
                            ? " Both turn on server-side JavaScript, unless the processes have --noscripting."
                            : ""));
        }
    }

    private final Path directory;
    private final Consent consent;
    private final Snapshots snapshots;
    private final BooleanSupplier hasData;
    private volatile boolean atFloor;
    private volatile @Nullable RuntimeException failure;

    /** {@code hasData} is false for a member that stores no format, and nothing but its configuration and users. */
    public FormatRaise(Path directory, Consent consent, Snapshots snapshots, BooleanSupplier hasData) {
        this.directory = directory;
        this.consent = consent;
        this.snapshots = snapshots;
        this.hasData = hasData;
    }

    /** Throws {@link UpgradeRequired} without touching the directory, unless only the store can show whether it has old data. */
    public static void checkStamp(Path directory, Consent consent) {
        if (consent != Consent.NONE || !Stamp.isIn(directory)) {
            return;
        }
        try {
            Stamp stamp = Stamp.read(directory);
            if (stamp.format() < DataFormat.FLOOR && !mayBeOfNewMember(stamp)) {
                throw new UpgradeRequired(directory, stamp.format());
            }
        } catch (IOException | UncheckedIOException _) {
            // Opening the directory reports this.
        }
    }

    /** Until its initial sync, a member of the previous release has that release's floor, and an older one has the first format. */
    private static boolean mayBeOfNewMember(Stamp stamp) {
        return stamp.format() == DataFormat.FIRST
                || (stamp.format() == DataFormat.FLOOR - 1
                        && Arrays.compare(numbers(stamp.program()), numbers(DataFormat.FLOOR_RELEASE)) >= 0);
    }

    private static int[] numbers(String release) {
        return NUMBER.matcher(release)
                .results()
                .mapToInt(found -> Integer.parseInt(found.group()))
                .toArray();
    }

    /**
     * Stamps the directory with the floor, before this member writes anything.
     *
     * @param hasLog whether a Raft log may hold data that the store has yet to apply
     */
    public void stamp(DataFolder folder, boolean hasLog) {
        if (folder.stamp().format() < DataFormat.FLOOR) {
            checkConsent();
            if (consent == Consent.SOLE_PROCESS && (hasLog || hasData.getAsBoolean())) {
                keepScriptsOff(directory, folder.stamp().format());
            }
            folder.raiseFormat(DataFormat.FLOOR);
        }
    }

    private boolean isPending() {
        // The format is read last, because a new replica set can store it meanwhile, and it then counts as data.
        boolean withData = !atFloor && hasData.getAsBoolean();
        if (!atFloor && StoredFormat.read(snapshots) >= DataFormat.FLOOR) {
            atFloor = true;
        }
        return withData && !atFloor;
    }

    private void checkConsent() {
        if (consent == Consent.NONE && isPending()) {
            throw new UpgradeRequired(directory, StoredFormat.read(snapshots));
        }
    }

    /** Throws NotWritablePrimary while a new primary has yet to raise its data. */
    public void checkWritable() {
        if (!atFloor && !RAISING.isBound() && isPending()) {
            throw ErrorCode.NOT_WRITABLE_PRIMARY.because("This primary is raising its data format. Retry the write.");
        }
    }

    /**
     * Raises the data of a primary if it is below the floor. A member can have received such data after it started. If it must not
     * raise that, {@link #failure} stops the process, and another member can lead.
     */
    public void run(AtomicWrite writer, Consumer<Operation> checkMembers, Operation operation) {
        boolean old = isPending();
        if (atFloor) {
            return;
        }
        try {
            checkConsent();
            checkMembers.accept(operation);
        } catch (UpgradeRequired | CommandException refused) {
            operation.checkAlive();
            failure = refused;
            throw refused;
        }
        ScopedValue.where(RAISING, true).run(() -> write(writer, snapshots, old, operation));
    }

    /** Returns the error after which this member must be stopped. */
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    /**
     * Stores the floor as the data format, unless that is as new. Old data keeps the length of its snapshot history, and the shards of
     * an old cluster keep their direct clients and their users.
     */
    public static void write(AtomicWrite writer, Snapshots snapshots, boolean hasData, Operation operation) {
        boolean hasShards = snapshots.catalog().find(SHARDS).isPresent();
        int previous = writer.run(List.of(Catalog.SET_CONFIG, SETTINGS), List.of(), operation, write -> {
            int format = store(write, DataFormat.FLOOR);
            ClusterRules stored = write.get(SETTINGS, new BsonString(ClusterRules.ID))
                    .map(found -> ClusterRules.of(found.toBson()))
                    .orElse(ClusterRules.NONE);
            BsonDocument formerDefaults = new BsonDocument();
            if (hasData
                    && format < FIRST_WITH_LONG_HISTORY
                    && stored.parameters().historyWindowSeconds().isEmpty()) {
                formerDefaults.put(
                        ClusterParameters.SNAPSHOT_HISTORY,
                        new BsonDocument("windowSeconds", new BsonInt32(SHORT_HISTORY_SECONDS)));
            }
            if (hasShards && format < FIRST_WITH_GUARDED_SHARDS) {
                write.put(SETTINGS, new BsonDocument("_id", USER_COPIES_PAUSED));
                if (!stored.parameters().rejectsDirectAccess()) {
                    formerDefaults.put(
                            ClusterParameters.DIRECT_SHARD_ACCESS, ClusterParameters.directShardAccess(false));
                }
            }
            if (!formerDefaults.isEmpty()) {
                write.put(SETTINGS, stored.with(formerDefaults).toStored());
            }
            return format;
        });
        if (hasShards && previous < FIRST_WITH_GUARDED_SHARDS) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_012_402,
                    "The shards' copies of cluster users follow the cluster only after setFeatureCompatibilityVersion. Direct clients of shards are rejected only if you set the cluster parameter directShardAccess");
        }
        if (hasData && previous < DataFormat.FLOOR) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_012_401,
                    "Raised the data format from {previous} to {format}",
                    previous,
                    DataFormat.FLOOR);
        }
    }

    /** Whether the config servers were raised from a format without copies of users, and no operator has enabled a newer one. */
    public static boolean pausesUserCopies(Snapshots snapshots) {
        try (Snapshot snapshot = snapshots.open()) {
            Optional<CollectionEntry> settings = snapshot.find(SETTINGS);
            return settings.isPresent()
                    && Lookup.byId(snapshot, settings.get(), KeyString.of(USER_COPIES_PAUSED))
                            .isPresent();
        }
    }

    /** Lets the config servers overwrite the shards' copies of users. */
    void resumeUserCopies(AtomicWrite writer, Operation operation) {
        if (pausesUserCopies(snapshots)) {
            var _ = writer.run(List.of(SETTINGS), List.of(), operation, write -> {
                write.delete(SETTINGS, USER_COPIES_PAUSED);
                return true;
            });
        }
    }

    /** Stores a version unless a newer one is stored, and returns the previous one. */
    static int store(AtomicWrite.Evaluation write, int version) {
        int previous = write.get(Catalog.SET_CONFIG, StoredFormat.ID)
                .map(stored -> stored.find("version").int32())
                .orElse(DataFormat.FIRST);
        if (previous < version) {
            write.put(Catalog.SET_CONFIG, StoredFormat.document(version));
        }
        return previous;
    }

    /** Keeps a raise that no operator has asked for from turning on JavaScript. */
    public static void keepScriptsOff(Path directory, int format) {
        if (format < FIRST_WITH_SCRIPTS) {
            try {
                CheckedFile.replace(
                        directory.resolve(NO_SCRIPTS_FILE),
                        "Delete this file and restart to allow server-side JavaScript.");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    public static boolean keepsScriptsOff(Path directory) {
        return Files.exists(directory.resolve(NO_SCRIPTS_FILE));
    }
}
