package io.ostraka.acceptance.faults;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.MongoServerException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.output.OutCollection;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.bson.Document;

/** A member, or a cluster of two shards, whose stores a test can read directly. */
final class InspectedDeployment implements AutoCloseable {
    /** Servers write these in the background, so only their options and indexes are compared. */
    private static final Set<String> VOLATILE = Set.of(
            "config.mongos",
            "config.departures",
            "config.rangeDeletions",
            "config.transactions",
            "config.transaction_coordinators",
            "config.decidedTransactions",
            "config.sampledQueries");

    /** Histories grow with every test case, so only their first documents are compared. */
    private static final Set<String> HISTORIES =
            Set.of("config.changelog", "config.actionlog", "config.placementHistory");

    private static final Set<String> IN_PROGRESS = Set.of(
            "coordinators",
            "movePlans",
            "donations",
            "receipts",
            "localReshardingOperations.donor",
            "localReshardingOperations.recipient");

    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final List<MemberProcess> members = new ArrayList<>();
    private final Optional<RouterProcess> router;
    private final MongoClient client;

    InspectedDeployment(Path directory, boolean sharded) {
        start(sharded ? MemberProcess.Kind.CONFIG : MemberProcess.Kind.ALONE, directory, "first");
        router = sharded
                ? Optional.of(RouterProcess.start(InProcess.settings(0, Optional.empty()), first().connectionString()))
                : Optional.empty();
        client = MongoClients.create("mongodb://"
                + router.map(RouterProcess::address).orElse(first().address()) + "/?socketTimeoutMS=90000");
        if (sharded) {
            run("admin", "{balancerStop: 1}");
            for (String name : List.of("shard0", "shard1")) {
                start(MemberProcess.Kind.SHARD, directory, name);
                run("admin", "{addShard: '" + members.getLast().connectionString() + "', name: '" + name + "'}");
            }
        }
    }

    private void start(MemberProcess.Kind kind, Path directory, String name) {
        members.add(MemberProcess.start(
                InProcess.settings(0, Optional.empty()),
                new MemberProcess.Settings(
                        kind,
                        directory.resolve(name),
                        name,
                        false,
                        resources,
                        OplogTruncator.Limits.DEFAULT,
                        0,
                        Balancer.Limits.DEFAULT)));
    }

    /** The config server, or the only member. */
    MemberProcess first() {
        return members.getFirst();
    }

    Member shard(int index) {
        return members.get(1 + index).member();
    }

    MongoClient client() {
        return client;
    }

    boolean isSharded() {
        return router.isPresent();
    }

    CommandTable commands() {
        return router.map(RouterProcess::monitored)
                .orElseGet(first()::monitored)
                .dispatcher()
                .table();
    }

    Document run(String database, String command) {
        return client.getDatabase(database).runCommand(Document.parse(command));
    }

    /** Runs a command and returns the code of its first error, or 0. */
    static int code(MongoClient client, String database, String command) {
        try {
            Document reply = client.getDatabase(database).runCommand(Document.parse(command));
            return reply.getList("writeErrors", Document.class, List.of()).stream()
                    .mapToInt(error -> error.getInteger("code"))
                    .findFirst()
                    .orElse(0);
        } catch (MongoServerException | MongoExecutionTimeoutException e) {
            return e.getCode();
        }
    }

    void createDatabase(String name) {
        if (isSharded()) {
            run("admin", "{enableSharding: '" + name + "', primaryShard: 'shard0'}");
        }
    }

    Stream<CollectionEntry> collections() {
        return members.stream().flatMap(process -> process.member().snapshots().catalog().all().stream());
    }

    /** The number of writes that all members have applied. */
    long writes() {
        long total = 0;
        for (MemberProcess process : members) {
            try (Snapshot snapshot = process.member().snapshot()) {
                total += snapshot.position().index();
            }
        }
        return total;
    }

    /** Names the index builds, temporary collections, blocked collections and coordinators that exist. */
    List<String> unfinished() {
        List<String> found = new ArrayList<>();
        for (MemberProcess process : members) {
            try (Snapshot snapshot = process.member().snapshot()) {
                for (CollectionEntry entry : snapshot.catalog().all()) {
                    if (OutCollection.isOne(entry.namespace())
                            || ReshardPlan.isCopy(entry.namespace())
                            || !entry.indexes().stream().allMatch(IndexEntry::isReady)
                            || entry.ownership()
                                    .filter(owned -> !owned.blocked().isEmpty())
                                    .isPresent()
                            || (IN_PROGRESS.contains(entry.namespace().collection())
                                    && snapshot.totals(entry).documents() > 0)) {
                        found.add(entry.namespace().toString());
                    }
                }
            }
        }
        return found;
    }

    /**
     * Returns the UUID, options, indexes and owned documents of every stored collection, by namespace. Unlike {@code dbHash}, it
     * includes system collections and does not depend on which shard holds a document.
     */
    Map<String, Set<String>> contents() {
        Map<String, Set<String>> all = new TreeMap<>();
        for (MemberProcess process : members) {
            try (Snapshot snapshot = process.member().snapshot()) {
                for (CollectionEntry entry : snapshot.catalog().all()) {
                    if (entry.ownership()
                            .filter(owned -> owned.owned().isEmpty())
                            .isEmpty()) {
                        describe(
                                snapshot,
                                entry,
                                all.computeIfAbsent(entry.namespace().toString(), _ -> new TreeSet<>()));
                    }
                }
            }
        }
        return all;
    }

    private static void describe(Snapshot snapshot, CollectionEntry entry, Set<String> lines) {
        String name = entry.namespace().toString();
        lines.add("uuid " + Base64.getEncoder().encodeToString(entry.uuidValue().getData()));
        lines.add("options " + entry.options().toJson());
        entry.indexes()
                .forEach(index -> lines.add(
                        "index " + index.definition().toDocument().toBson().toJson()));
        int limit = VOLATILE.contains(name) ? 0 : HISTORIES.contains(name) ? 3 : Integer.MAX_VALUE;
        try (RecordCursor rows = snapshot.stored(entry).scan()) {
            while (rows.next() && limit-- > 0) {
                RawDocument document = rows.document();
                if (Snapshot.owns(entry, document)) {
                    lines.add(document.toBson().toJson());
                }
            }
        }
    }

    @Override
    public void close() {
        client.close();
        router.ifPresent(RouterProcess::close);
        members.reversed().forEach(MemberProcess::close);
        resources.close();
    }
}
