package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.flag;
import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.section;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.admin.ResourceHistory;
import io.ostraka.command.diagnosis.ShellText;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.OperationDescription;
import io.ostraka.command.dispatch.TenantUsage;
import io.ostraka.command.request.cluster.KeySamplesRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code clusterOperations}: the longest running operations of all routers and members. */
@NullMarked
final class ClusterOperations {
    private static final int MAX_OPERATIONS = 100;
    private static final int MAX_COMMAND_LENGTH = 500;

    /** Drivers and members keep these requests open while they wait for a change, or they only serve monitoring. */
    private static final List<String> OMITTED_COMMANDS = List.of(
            "hello",
            "isMaster",
            "ismaster",
            "currentOp",
            "serverStatus",
            "clusterOperations",
            "clusterOverview",
            "clusterResources",
            "clusterTraffic",
            "broadcastQueries",
            "keyHeatMap",
            "tenantStats",
            TenantUsage.COMMAND,
            TenantShapes.COMMAND,
            ActiveRejections.COMMAND,
            "listDirectShardClients",
            ResourceHistory.COMMAND,
            KeySamplesRequest.NAME);

    private ClusterOperations() {}

    static Document build(ClusterProbe probe, String self) {
        List<ClusterProcess> all = ClusterProcess.all(probe, self);
        List<Optional<BsonDocument>> replies = probe.parallel(all, each -> probe.call(each.host(), "admin", request()));
        List<Document> operations = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            ClusterProcess process = all.get(i);
            replies.get(i)
                    .ifPresentOrElse(
                            reply -> visible(list(section(reply, "cursor"), "firstBatch"), probe)
                                    .forEach(operation -> operations.add(describe(process, operation.toBson()))),
                            () -> missing.add(process.host()));
        }
        List<Document> longest = operations.stream()
                .sorted(Comparator.comparingLong(operation -> -operation.get("micros", -1L)))
                .limit(MAX_OPERATIONS)
                .toList();
        if (all.stream().anyMatch(each -> each.primary() && each.shard().equals(Optional.of(ShardId.CONFIG)))) {
            CollectionFeatures.nameIndexes(probe, longest);
        }
        return new Document("operations", longest)
                .append("more", operations.size() > MAX_OPERATIONS)
                .append("missingMembers", missing);
    }

    /** The processes trust this router, and return every value. */
    private static List<RawDocument> visible(List<BsonDocument> operations, ClusterProbe probe) {
        return probe.operation
                .client()
                .permit()
                .visible(operations.stream().map(RawDocument::of).toList());
    }

    private static Document request() {
        List<Document> omitted = new ArrayList<>();
        OMITTED_COMMANDS.forEach(name -> omitted.add(new Document("command." + name, new Document("$exists", true))));
        omitted.add(new Document("command.comment", "clusterOperations"));
        return new Document("aggregate", 1)
                .append(
                        "pipeline",
                        List.of(
                                new Document("$currentOp", new Document("allUsers", true).append("localOps", true)),
                                new Document("$match", new Document("$nor", omitted)),
                                new Document(
                                        "$set",
                                        new Document(
                                                "microsecs_running",
                                                new Document(
                                                        "$ifNull",
                                                        List.of("$microsecs_running", "$transaction.timeOpenMicros")))),
                                new Document("$sort", new Document("microsecs_running", -1)),
                                new Document("$limit", MAX_OPERATIONS + 1)))
                .append("comment", "clusterOperations")
                .append("$readPreference", new Document("mode", "primaryPreferred"))
                .append("cursor", new Document("batchSize", MAX_OPERATIONS + 2));
    }

    private static Document describe(ClusterProcess process, BsonDocument operation) {
        BsonDocument command = section(operation, "command");
        command.keySet()
                .removeIf(name -> !name.equals("$truncated") && !name.equals("comment") && Fields.isGeneric(name));
        String json = command.isEmpty() ? text(operation, "desc") : Replies.shell(command);
        boolean idle = text(operation, "type").equals("idleSession");
        String name = idle ? "transaction" : command.isEmpty() ? "" : command.getFirstKey();
        boolean internal = name.startsWith("_") || !operation.containsKey("connectionId");
        Document described = process.toDocument()
                .append("ns", text(operation, "ns"))
                .append("name", name)
                .append("internal", internal)
                .append("command", QueryCosts.truncate(json, MAX_COMMAND_LENGTH))
                .append(
                        "client",
                        section(section(operation, "clientMetadata"), "mongos")
                                .getString(
                                        "client",
                                        new BsonString(text(
                                                operation, operation.containsKey("client_s") ? "client_s" : "client")))
                                .getValue())
                .append("appName", text(operation, "appName"))
                .append(
                        "users",
                        list(operation, "effectiveUsers").stream()
                                .map(user -> text(user, "user") + "@" + text(user, "db"))
                                .toList())
                .append("waitingForLock", flag(operation, "waitingForLock"))
                .append("progress", text(operation, "msg"));
        Stream.of("queryShapeHash", "planSummary", "waitingFor")
                .filter(operation::containsKey)
                .forEach(field -> described.append(field, operation.get(field)));
        if (operation.isDocument(OperationDescription.BLOCKED_BY)) {
            BsonDocument holder = section(operation, OperationDescription.BLOCKED_BY);
            described.append(
                    OperationDescription.BLOCKED_BY,
                    new Document("type", text(holder, "type"))
                            .append("client", text(holder, "client"))
                            .append("appName", text(holder, "appName"))
                            .append("seconds", number(holder, "secs_running")));
        }
        if (idle && !flag(section(operation, "transaction"), "prepared")) {
            described.append(
                    "killCommand",
                    ShellText.abortTransaction(
                                    section(operation, "lsid"),
                                    number(section(section(operation, "transaction"), "parameters"), "txnNumber"))
                            + (operation.containsKey("clientMetadata")
                                            && section(operation, "clientMetadata")
                                                    .containsKey("mongos")
                                    ? ""
                                    : " // on " + process.host().replaceAll("\\R", " ")));
        }
        if (operation.isNumber("microsecs_running")) {
            described.append("micros", number(operation, "microsecs_running"));
        }
        if (!internal && operation.isNumber("opid")) {
            described.append("killCommand", killCommand(process, number(operation, "opid")));
        }
        return described;
    }

    /** Any router forwards {@code killOp} to a primary. Other processes must be asked directly. */
    private static String killCommand(ClusterProcess process, long id) {
        return process.primary()
                ? Replies.adminCommand(new Document("killOp", 1)
                        .append(
                                "op",
                                new BsonString(process.shard().orElseThrow().name() + ":" + id)))
                : "db.killOp(" + id + ") // on " + process.host().replaceAll("\\R", " ");
    }
}
