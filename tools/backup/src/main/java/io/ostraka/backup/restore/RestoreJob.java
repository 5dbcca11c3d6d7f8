package io.ostraka.backup.restore;

import io.ostraka.backup.archive.Archive;
import io.ostraka.backup.archive.ArchiveVerifier;
import io.ostraka.backup.archive.BackupException;
import io.ostraka.backup.archive.Manifest;
import io.ostraka.backup.archive.Parallel;
import io.ostraka.backup.archive.Reporter;
import io.ostraka.backup.archive.StoredFile;
import io.ostraka.backup.ddl.CatalogRequests;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Ids;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.member.OfflineMember;
import io.ostraka.node.view.Snapshot;
import io.ostraka.server.embedded.RestoredCluster;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.state.StoredRows;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.DataFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Builds one data directory for each replica set. Replaying every log up to the same cluster time gives a state that a
 * crash of the whole cluster could have left, so the servers finish migrations and DDL operations when they start.
 */
@NullMarked
public final class RestoreJob {
    private static final Namespace USERS = new Namespace("admin", "system.users");
    private static final Namespace COORDINATORS = new Namespace("config", ClusterCatalog.COORDINATORS);
    private static final Namespace COLLECTIONS = new Namespace("config", "collections");
    private static final String UNFINISHED = "unfinished-restore";

    private final Archive archive;
    private final Manifest manifest;
    private final BsonTimestamp time;
    private final Set<String> onlyHosts;
    private final Map<String, String> setAddresses;
    private final NewHosts startOn;
    private final StoreRestorer restorer;
    private final Reporter reporter;

    /** The undelivered commit times of each restored coordinator. */
    private final Map<String, Map<TransactionId, BsonTimestamp>> decisions = new ConcurrentHashMap<>();

    private final Set<Manifest.Part> undecided = ConcurrentHashMap.newKeySet();
    private final AtomicInteger committed = new AtomicInteger();
    private final AtomicInteger aborted = new AtomicInteger();
    private volatile List<Manifest.Part> parts;
    private volatile boolean secured;
    private volatile RestoredCatalog catalog = RestoredCatalog.EMPTY;

    /**
     * {@code startOn} names hosts of {@code ostraka start}. {@code only} selects some of them, or some replica sets if there are
     * none. If it is empty, everything is restored.
     */
    public RestoreJob(
            Archive archive,
            RestorePoint point,
            Map<String, String> hosts,
            NewHosts startOn,
            Set<String> only,
            Reporter reporter) {
        this.archive = archive;
        this.reporter = reporter;
        manifest = point.manifest();
        time = point.time();
        restorer = new StoreRestorer(archive, point, reporter);
        setAddresses = hosts;
        this.startOn = startOn;
        if (!startOn.addresses().isEmpty() && !manifest.isSharded()) {
            throw new BackupException(
                    "--start-on needs the backup of a sharded cluster. Move a replica set with 'ostraka sync'.");
        }
        onlyHosts = startOn.select(only);
        Set<String> onlySets = onlyHosts.isEmpty() ? only : Set.of();
        parts = manifest.parts().stream()
                .filter(part -> onlySets.isEmpty() || onlySets.contains(part.replicaSet()))
                .toList();
        parts.forEach(part -> Manifest.checkFileName(part.replicaSet()));
        if (parts.size() < onlySets.size()) {
            throw new BackupException("--only must name one of "
                    + manifest.parts().stream().map(Manifest.Part::replicaSet).toList());
        }
    }

    public void run(Path target) throws IOException {
        if (Files.exists(target.resolve(UNFINISHED))) {
            throw new BackupException(
                    target + " holds a restore that was interrupted or is still running. Choose an empty directory.");
        }
        Archive.requireEmpty(target);
        if (archive.store().contains(target)) {
            throw new BackupException("--to must be outside the backup directory");
        }
        Optional<HostLayout> layout = startOn.addresses().isEmpty() ? Optional.empty() : Optional.of(planHosts(target));
        layout.ifPresent(hosts -> parts =
                parts.stream().filter(part -> hosts.builds(part.replicaSet())).toList());
        NewAddresses addresses =
                new NewAddresses(manifest, layout.map(HostLayout::addresses).orElse(setAddresses));
        // The copy checks each file too, so none needs to be downloaded or decrypted twice.
        boolean plain = archive.store().plainDirectory().isPresent();
        new ArchiveVerifier(archive, reporter).verify(manifest, parts, time, _ -> plain);
        Archive.createPrivateDirectory(target);
        Path staging = Files.createDirectory(target.resolve(UNFINISHED));
        Deque<Path> placeholders = new ArrayDeque<>();
        List<String> directories = layout.map(HostLayout::directories)
                .orElseGet(() -> parts.stream().map(Manifest.Part::replicaSet).toList());
        try {
            // A server refuses a directory with this file. Without it, it would start empty after an
            // interruption.
            for (String name : directories) {
                Path placeholder = Files.createDirectory(target.resolve(name));
                placeholders.add(placeholder);
                Files.createFile(placeholder.resolve(UNFINISHED));
                Durable.sync(placeholder);
            }
            Durable.sync(target);
            build(staging, addresses);
            if (layout.isPresent()) {
                layout.get().arrange(staging, newClusterId());
            }
            PrivateFiles.restrictTree(staging);
            if (addresses.isEmbedded()) {
                RestoredCluster.describe(target, parts.size() - 1, secured);
            }
            for (String name : directories) {
                Directories.delete(placeholders.remove());
                Files.move(staging.resolve(name), target.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            }
        } finally {
            Directories.delete(staging);
            for (Path placeholder : placeholders) {
                Directories.delete(placeholder);
            }
        }
        Durable.sync(target);
        if (committed.get() + aborted.get() > 0) {
            reporter.result("Prepared transactions: " + committed + " committed, " + aborted + " aborted");
        }
        reportHowToStart(target, layout, addresses);
    }

    /** Restores the config data on its own first, so that missing zones are reported before the shards are read. */
    private HostLayout planHosts(Path target) throws IOException {
        boolean existed = Files.exists(target);
        Archive.createPrivateDirectory(target);
        try (RestoredStores stores =
                        new RestoredStores(archive, restorer.point(), target.resolve(UNFINISHED), reporter);
                Snapshot config = stores.open(parts.getFirst().shard())) {
            return new HostLayout(
                            parts.stream().map(Manifest.Part::replicaSet).toList(),
                            RestoredCatalog.read(config),
                            startOn)
                    .only(onlyHosts);
        } catch (BackupException e) {
            if (!existed) {
                Files.deleteIfExists(target);
            }
            throw e;
        }
    }

    /** Hosts that are restored separately must arrive at the same ID, so theirs follows from what they have in common. */
    private UUID newClusterId() {
        if (onlyHosts.isEmpty()) {
            return Ids.system().uuid();
        }
        List<String> sets =
                manifest.parts().stream().map(Manifest.Part::replicaSet).toList();
        String restore = sets + " at " + time.getValue() + " on " + startOn.addresses();
        return UUID.nameUUIDFromBytes(restore.getBytes(StandardCharsets.UTF_8));
    }

    private void reportHowToStart(Path target, Optional<HostLayout> layout, NewAddresses addresses) {
        OriginalTls tls = new OriginalTls(manifest.tlsMode());
        List<String> commands = layout.isPresent()
                ? layout.get().startCommands(target, secured)
                : addresses.startCommands(target, parts, secured);
        reporter.result("Restored to " + manifest.scale().describe(time) + ". Start it with:");
        for (String command : commands) {
            reporter.result("  " + command + (addresses.isEmbedded() ? "" : tls.options()));
        }
        reporter.result(tls.note(addresses.isEmbedded()));
        layout.ifPresent(hosts -> hosts.notes().forEach(reporter::result));
        for (String set : catalog.shards().keySet()) {
            if (!catalog.zonesOf(set).isEmpty()) {
                reporter.result("The directory of " + set + " holds data of these zones: "
                        + String.join(", ", catalog.zonesOf(set)) + ". Leave no copy of it outside them.");
            }
        }
    }

    private void build(Path staging, NewAddresses addresses) {
        reporter.begin(
                "Copying checkpoints",
                parts.stream()
                        .flatMap(part -> part.checkpoint().files().stream())
                        .mapToLong(StoredFile::size)
                        .sum());
        Parallel.forEach(parts, part -> restorer.copy(part, staging));
        reporter.begin(
                "Replaying redo logs",
                parts.stream().mapToLong(part -> part.log().bytes()).sum());
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT.withVerification(0))) {
            Parallel.forEach(parts, part -> {
                try (DataFolder folder = StoreRestorer.lock(part, staging);
                        OfflineMember member = new OfflineMember(folder, resources)) {
                    restorer.replay(part, member);
                    member.finishReplay();
                    addresses.store(part, time, member);
                    inspect(part, member);
                }
            });
            Parallel.forEach(undecided, part -> {
                try (DataFolder folder = StoreRestorer.lock(part, staging);
                        OfflineMember member = new OfflineMember(folder, resources)) {
                    resolve(member);
                }
            });
        }
    }

    private void inspect(Manifest.Part part, OfflineMember member) {
        decisions.put(part.shard(), StoreRestorer.commitTimes(member));
        try (Snapshot snapshot = member.snapshots().open()) {
            if (!snapshot.prepared().isEmpty()) {
                undecided.add(part);
            }
            for (BsonDocument coordinator : StoredRows.all(snapshot, COORDINATORS)) {
                if (manifest.isSharded()
                        && !CatalogRequests.retainsLayout(coordinator)
                        && coordinator.get("_id") instanceof BsonDocument id) {
                    reporter.warn("The restored cluster will resume the DDL operation " + id.toJson()
                            + ". To exclude it, use --before.");
                }
            }
            for (BsonDocument collection :
                    manifest.isSharded() ? StoredRows.all(snapshot, COLLECTIONS) : List.<BsonDocument>of()) {
                for (String pending : CatalogRequests.pendingIn(collection).keySet()) {
                    reporter.warn("The restored cluster will resume " + pending + " on "
                            + collection.getString("_id").getValue() + ". To exclude it, use --before.");
                }
            }
            if (manifest.isSharded() && part.equals(manifest.parts().getFirst())) {
                catalog = RestoredCatalog.read(snapshot);
            }
            if (!StoredRows.all(snapshot, USERS).isEmpty()) {
                secured = true;
            }
        }
    }

    /**
     * Decides the prepared transactions. A coordinator keeps a commit until every participant has applied it, so a missing one
     * means abort. If the coordinator is restored elsewhere, the shard requests the decision when it starts.
     */
    private void resolve(OfflineMember member) {
        for (PreparedTransaction transaction : member.snapshots().prepared()) {
            transaction.coordinator().map(shard -> decisions.get(shard.name())).ifPresent(commits -> {
                Optional<BsonTimestamp> commitTime = Optional.ofNullable(commits.get(transaction.id()));
                member.decide(transaction.id(), commitTime);
                (commitTime.isPresent() ? committed : aborted).incrementAndGet();
            });
        }
    }
}
