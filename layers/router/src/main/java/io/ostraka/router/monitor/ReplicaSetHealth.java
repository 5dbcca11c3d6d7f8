package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.flag;
import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.problem;
import static io.ostraka.router.monitor.Replies.section;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.admin.Health;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** The members of a shard or of the config servers, as a router reaches them. */
@NullMarked
record ReplicaSetHealth(ShardId shard, Optional<String> primary, List<Document> members) {
    private static final long MAX_LAG_SECONDS = 10;

    static ReplicaSetHealth of(ClusterProbe probe, ShardId shard) {
        Optional<String> primary = probe.primary(shard);
        Optional<Long> latest = primary.flatMap(host -> probe.call(host, "admin", new Document("hello", 1)))
                .map(ReplicaSetHealth::lastWrite);
        List<Document> members = probe.parallel(hosts(probe, shard, primary), host -> member(probe, host, latest));
        markNonVoters(probe, primary, members);
        return new ReplicaSetHealth(shard, primary, members);
    }

    /** Adds {@code votes: 0} to the members that do not vote, as the primary or else any other member knows them. */
    private static void markNonVoters(ClusterProbe probe, Optional<String> primary, List<Document> members) {
        List<String> sources = new ArrayList<>(primary.stream().toList());
        for (Document member : members) {
            if (!member.containsKey("error")) {
                sources.add(member.getString("host"));
            }
        }
        for (String source : sources) {
            List<BsonDocument> configured = configuredMembers(probe, source);
            for (BsonDocument each : configured) {
                for (Document member : members) {
                    if (number(each, "votes") == 0 && text(each, "host").equals(member.getString("host"))) {
                        member.append("votes", 0);
                    }
                }
            }
            if (!configured.isEmpty()) {
                return;
            }
        }
    }

    private static List<BsonDocument> configuredMembers(ClusterProbe probe, String host) {
        return probe.call(host, "admin", new Document("replSetGetConfig", 1))
                .map(reply -> list(section(reply, "config"), "members"))
                .orElse(List.of());
    }

    static Set<String> hosts(ClusterProbe probe, ShardId shard, Optional<String> primary) {
        Set<String> hosts = new TreeSet<>(probe.hosts(shard));
        // Connection strings omit hidden members.
        primary.ifPresent(host -> configuredMembers(probe, host).stream()
                .filter(member -> flag(member, "hidden"))
                .forEach(member -> hosts.add(text(member, "host"))));
        return hosts;
    }

    /** Describes a member or router. */
    static Document member(ClusterProbe probe, String host, Optional<Long> primaryWriteMillis) {
        Document member = new Document("host", host);
        Optional<BsonDocument> reply = probe.call(host, "admin", new Document("serverStatus", 1).append("metrics", 0));
        if (reply.isEmpty()) {
            return member.append("state", "DOWN").append("error", probe.failure(host));
        }
        BsonDocument status = reply.get();
        BsonDocument repl = section(status, "repl");
        String state = repl.isEmpty()
                ? "ROUTER"
                : flag(repl, "isWritablePrimary") ? "PRIMARY" : flag(repl, "secondary") ? "SECONDARY" : "RECOVERING";
        if (flag(repl, "secondary")) {
            primaryWriteMillis.ifPresent(latest ->
                    member.append("lagSeconds", Math.max(0, latest - lastWrite(repl)) / 1_000));
        }
        for (String name : List.of("diskUsedBytes", "diskTotalBytes", "diskAvailableBytes", "diskReserveBytes")) {
            Optional.ofNullable(section(status, "rocksdb").get(name)).ifPresent(bytes -> member.append(name, bytes));
        }
        Optional.ofNullable(section(status, "snapshotHistory").get("readableFrom"))
                .ifPresent(date -> member.append("historyFrom", date));
        Optional.of(section(status, "backup"))
                .filter(backup -> !backup.isEmpty())
                .ifPresent(backup -> member.append("backup", backup));
        member.append("problems", section(section(status, "health"), "problems"));
        Optional.ofNullable(section(status, "health").get(Health.CAUSES))
                .ifPresent(causes -> member.append(Health.CAUSES, causes));
        if (flag(repl, "isWritablePrimary")) {
            member.append("hasShardData", section(status, "sharding").containsKey("configsvrConnectionString"));
        }
        BsonDocument latencies = section(status, "opLatencies");
        return member.append("state", state)
                .append("uptimeMillis", number(status, "uptimeMillis"))
                .append(
                        "startedAt",
                        new BsonDateTime(probe.services.clock().wallMillis() - number(status, "uptimeMillis")))
                .append("connections", number(section(status, "connections"), "current"))
                .append("openTransactions", number(section(status, "transactions"), "currentOpen"))
                .append("version", text(section(status, "ostraka"), "version"))
                .append(
                        "requests",
                        number(section(latencies, "reads"), "ops") + number(section(latencies, "writes"), "ops"));
    }

    private static long lastWrite(BsonDocument hello) {
        return section(hello, "lastWrite")
                .getDateTime("lastWriteDate", new BsonDateTime(0))
                .getValue();
    }

    List<String> addresses() {
        return members.stream().map(member -> member.getString("host")).toList();
    }

    /** Returns the members that did not reply. */
    List<String> down() {
        return members.stream()
                .filter(member -> member.containsKey("error"))
                .map(member -> member.getString("host"))
                .toList();
    }

    boolean votes(String address) {
        return members.stream().anyMatch(member -> address.equals(member.getString("host")) && votes(member));
    }

    private static boolean votes(Document member) {
        return member.get("votes", 1) > 0;
    }

    /** Whether most voters would run if so many of those that are down were started. */
    boolean hasMajorityWith(long started) {
        List<Document> voters = members.stream().filter(ReplicaSetHealth::votes).toList();
        long running =
                voters.stream().filter(member -> !member.containsKey("error")).count();
        return 2 * (running + started) > voters.size();
    }

    /** Reports a missing primary or member of a replica set of {@code mongod} processes. {@link HostOutages} does so for hosts. */
    Optional<Document> outage() {
        String down = String.join(", ", down());
        String restart =
                "// On the member's machine, check its log, end mongod if it hangs, and start it with its usual options. Then, on the member:\nrs.status()";
        if (primary.isEmpty()) {
            return Optional.of(problem(
                            "noPrimary",
                            shard + " has no primary",
                            "Its writes fail until a majority of its members elects one."
                                    + (down.isEmpty() ? "" : " Unreachable: " + down + ".")
                                    + (hasMajorityWith(0) ? "" : HostOutages.LOST_MAJORITY),
                            down.isEmpty() ? "rs.status() // on a member" : restart)
                    .append(HostOutages.REPLICA_SETS, List.of(shard.name())));
        }
        return down.isEmpty()
                ? Optional.empty()
                : Optional.of(problem(
                        "memberDown",
                        shard + " has unreachable members",
                        down + " did not reply. The replica set still has a primary.",
                        restart));
    }

    /** Returns the problems of the members that replied. */
    List<Document> problems() {
        List<Document> problems = new ArrayList<>();
        members.stream()
                .filter(member -> member.get("lagSeconds", 0L) > MAX_LAG_SECONDS)
                .forEach(member -> problems.add(problem(
                        "replicationLag",
                        member.getString("host") + " is " + member.get("lagSeconds") + " s behind its primary",
                        "Check its disk and network. Maintenance mode keeps readers away until you turn it off again.",
                        "db.adminCommand({replSetMaintenance: true}) // on the member")));
        if (!shard.equals(ShardId.CONFIG) && members.stream().anyMatch(member -> !member.get("hasShardData", true))) {
            problems.add(problem(
                    "emptiedShard",
                    shard + " does not have its data",
                    "Its primary was started on other or empty directories, or without --shardsvr. See docs/runbooks/rejoin.md.",
                    "db.serverCmdLineOpts() // on the primary"));
        }
        // Without a primary, no member is caught up.
        members.forEach(member -> reportedBy(member).stream()
                .filter(found -> primary.isPresent() || !found.getString("code").equals("notCaughtUp"))
                .forEach(problems::add));
        return problems;
    }

    /** Returns the problems that a member or router reports about itself. */
    static List<Document> reportedBy(Document process) {
        String host = process.getString("host");
        List<Document> problems = new ArrayList<>();
        process.get("problems", new BsonDocument()).forEach((code, message) -> {
            List<BsonDocument> causes = list(process.get(Health.CAUSES, new BsonDocument()), code);
            causes.forEach(cause -> problems.add(fromCause(code, cause, host)));
            if (causes.isEmpty()) {
                problems.add(problem(
                        code, host + " reports " + code, message.asString().getValue(), ""));
            }
        });
        return problems;
    }

    private static Document fromCause(String code, BsonDocument cause, String host) {
        Document problem = problem(code, text(cause, "title"), text(cause, "detail"), text(cause, "command"))
                .append("hosts", new ArrayList<>(List.of(host)));
        cause.forEach((name, value) ->
                problem.putIfAbsent(name, value.isString() ? value.asString().getValue() : value));
        return problem;
    }

    /** Merges the problems that several processes report with the same command. */
    static void mergeRepeated(List<Document> problems) {
        Map<String, Document> byCommand = new HashMap<>();
        problems.removeIf(problem -> {
            Document first =
                    problem.containsKey("hosts") ? byCommand.putIfAbsent(problem.getString("command"), problem) : null;
            if (first != null) {
                unite(first, problem, Health.Cause.NAMESPACES);
                unite(first, problem, Health.Cause.SHAPES);
            }
            return first != null && first.getList("hosts", String.class).addAll(problem.getList("hosts", String.class));
        });
    }

    private static void unite(Document into, Document from, String field) {
        if (into.get(field) instanceof BsonArray known && from.get(field) instanceof BsonArray more) {
            into.put(
                    field,
                    new BsonArray(Stream.concat(known.stream(), more.stream())
                            .distinct()
                            .toList()));
        }
    }
}
