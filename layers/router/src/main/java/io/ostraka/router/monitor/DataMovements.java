package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.adminCommand;
import static io.ostraka.router.monitor.Replies.label;
import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.section;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Describes the running migrations, resharding operations and drains. */
@NullMarked
final class DataMovements {
    private static final Map<String, String> WAITS_BY_PHASE = Map.ofEntries(
            Map.entry("prepare", "the recipient to create the collection and delete its orphans in this range"),
            Map.entry("clone", "the recipient to copy the documents"),
            Map.entry("follow", "the recipient to catch up with recent writes"),
            Map.entry("block", "running writes and transactions to end"),
            Map.entry("commit", "the config servers to commit"),
            Map.entry("clean", "the donor to clean up"),
            Map.entry("initializing", "running migrations to end"),
            Map.entry("preparing-to-donate", "the donors to prepare"),
            Map.entry("cloning", "the recipients to copy the documents"),
            Map.entry("applying", "the recipients to catch up with recent writes"),
            Map.entry("blocking-writes", "running writes to end and reach the recipients"),
            Map.entry("committing", "the shards to switch to the new collection"),
            Map.entry("aborting", "the shards to drop their copies"));

    /** The bounds of a global index's chunks are hashes, which mean nothing to a user. */
    private static final String ENTRIES = ", a range of its entries";

    private DataMovements() {}

    private static boolean holdsEntries(BsonDocument item) {
        return text(item, "ns").contains("." + GlobalIndex.ENTRIES_PREFIX);
    }

    static List<Document> running(ClusterProbe probe, Collection<ReplicaSetHealth> sets) {
        Document request =
                new Document("currentOp", 1).append("desc", new Document("$regex", "^(moveChunk |Resharding)"));
        List<BsonDocument> operations = probe
                .parallel(
                        sets,
                        set -> set.primary().flatMap(host -> probe.call(host, "admin", request)).stream()
                                .flatMap(reply -> list(reply, "inprog").stream())
                                .map(operation -> operation.append(
                                        "shard", new BsonString(set.shard().name())))
                                .toList())
                .stream()
                .flatMap(List::stream)
                .toList();
        List<Document> movements = new ArrayList<>();
        for (BsonDocument operation : operations) {
            if (text(operation, "desc").startsWith("moveChunk")) {
                BsonDocument command = section(operation, "command");
                String description = text(operation, "shard") + " → " + text(command, "toShard")
                        + (holdsEntries(operation)
                                ? ENTRIES
                                : ", from " + label(section(command, "min")) + " to " + label(section(command, "max")));
                movements.add(copying(
                        "migration",
                        operation,
                        description,
                        text(operation, "msg").replaceFirst(".*: ", ""),
                        List.of(operation)));
            } else if (operation.containsKey("coordinatorState")) {
                List<BsonDocument> recipients = operations.stream()
                        .filter(other -> other.containsKey("recipientState")
                                && text(other, "ns").equals(text(operation, "ns")))
                        .toList();
                movements.add(copying(
                        "resharding",
                        operation,
                        section(operation, "originatingCommand").toJson(),
                        text(operation, "coordinatorState"),
                        recipients));
            }
        }
        return movements;
    }

    static Document copying(
            String kind, BsonDocument operation, String description, String phase, List<BsonDocument> copiers) {
        long done = copiers.stream()
                .mapToLong(copier -> number(copier, "bytesCopied"))
                .sum();
        Document movement = new Document("kind", kind)
                .append("subject", text(operation, "ns"))
                .append("description", description)
                .append("unit", "bytes")
                .append("done", done)
                .append(
                        "total",
                        Math.max(
                                done,
                                copiers.stream()
                                        .mapToLong(copier -> number(copier, "approxBytesToCopy"))
                                        .sum()))
                .append("waitingFor", WAITS_BY_PHASE.getOrDefault(phase, phase));
        var seconds = copiers.stream()
                .mapToLong(copier -> number(copier, "remainingOperationTimeEstimatedSecs"))
                .summaryStatistics();
        return seconds.getMax() > 0 && seconds.getMin() >= 0
                ? movement.append("secondsLeft", seconds.getMax())
                : movement;
    }

    static Document decision(BsonDocument decision) {
        return new Document("time", decision.getDateTime("time").getValue())
                .append("ns", text(decision, "ns"))
                .append("reason", text(decision, "reason"))
                .append(
                        "description",
                        decision.containsKey("to")
                                ? text(decision, "from") + " → " + text(decision, "to")
                                        + (holdsEntries(decision)
                                                ? ENTRIES
                                                : ", from ("
                                                        + label(section(decision, "min")) + ") to ("
                                                        + label(section(decision, "max"))
                                                        + ")")
                                : "No move relieves " + text(decision, "shard"))
                .append("detail", text(decision, "detail"));
    }

    /** Estimates a drain's progress from the migrations in the changelog since it started. */
    static Document drain(ClusterProbe probe, String shard) {
        long now = probe.services.clock().wallMillis();
        long started =
                probe
                        .find("changelog", new Document("what", "removeShard.start").append("details.shard", shard))
                        .stream()
                        .mapToLong(entry -> entry.getDateTime("time").getValue())
                        .max()
                        .orElse(now);
        long moved = probe.count(
                "changelog",
                new Document("what", "moveChunk.commit")
                        .append("details.from", shard)
                        .append("time", new Document("$gte", new BsonDateTime(started))));
        long left = probe.count("chunks", new Document("shard", shard));
        long databases = probe.count("databases", new Document("primary", shard));
        Document drain = new Document("kind", "drain")
                .append("subject", shard)
                .append("description", "chunks left: " + left + ", databases left: " + databases)
                .append("unit", "chunks")
                .append("done", moved)
                .append("total", moved + left);
        if (left + databases == 0) {
            // On an empty shard, shardDrainingStatus would start deleting orphans.
            return drain.append("waitingFor", "the command that completes the removal")
                    .append(
                            "command",
                            adminCommand(
                                    shard.equals(ShardId.CONFIG.name())
                                            ? new Document("transitionToDedicatedConfigServer", 1)
                                            : new Document("removeShard", shard)));
        }
        BsonDocument status = probe.runOnConfig("admin", new Document("shardDrainingStatus", shard));
        List<String> blocked = list(status, "blockers").stream()
                .map(blocker -> text(blocker, "ns"))
                .distinct()
                .toList();
        // The problems of the overview give the cause and the remedy for each collection.
        String obstacle = blocked.isEmpty() || blocked.contains("")
                ? text(status, "obstacle")
                : "it cannot move " + String.join(", ", blocked);
        BsonDocument progress = section(status, "progress");
        if (obstacle.isEmpty() && progress.containsKey("bytesPerSecond")) {
            drain.append("bytesPerSecond", number(progress, "bytesPerSecond"))
                    .append("secondsLeft", number(progress, "estimatedSecondsRemaining"));
        }
        return drain.append(
                "waitingFor",
                obstacle.isEmpty() ? "the balancer to migrate the remaining data" : "the balancer (" + obstacle + ")");
    }
}
