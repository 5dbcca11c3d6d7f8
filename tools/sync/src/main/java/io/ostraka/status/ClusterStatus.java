package io.ostraka.status;

import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.number;
import static io.ostraka.sync.client.Bsons.strings;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.bson.Records;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What {@code ostraka status} reports. The components are the fields of its JSON output, which omits null ones. */
@NullMarked
public record ClusterStatus(
        boolean healthy,
        List<Host> hosts,
        List<Locality> localities,
        List<ReplicaSet> replicaSets,
        List<Move> moves,
        List<Problem> problems) {
    private static final String DIVERGED = "historiesDiverged";

    private static final String DOWN = "DOWN";

    /**
     * A host of {@code ostraka start}.
     *
     * @param state {@code up}, {@code away} or {@code draining}
     * @param keys the number of member keys that it has loaded, if known
     * @param sameKeys whether they are exactly those of the host that has replied, if known
     */
    public record Host(
            String host,
            String state,
            String version,
            String locality,
            List<String> zones,
            @Nullable Integer keys,
            @Nullable Boolean sameKeys) {}

    /** What the loss of a locality would do, as {@code listHosts} says it. */
    public record Locality(String name, String ifLost, List<String> replicaSets) {}

    /** {@code lostMajority} is true if it has no primary, and no more than half of its voters reply. */
    public record ReplicaSet(String name, @Nullable String primary, boolean lostMajority, List<Member> members) {}

    public record Member(String address, String state, String version, long lagSeconds, boolean votes) {}

    /** A move of a member, or of data as {@code clusterOverview} names it. */
    public record Move(String kind, String subject, String description, String waitingFor) {}

    /** {@code command} is for mongosh, and may be empty. */
    public record Problem(String code, String title, String detail, String command) {}

    /** Summarizes the reply of {@code clusterOverview}. */
    static ClusterStatus of(BsonDocument overview) {
        List<ReplicaSet> sets = new ArrayList<>();
        sets.add(replicaSet("config", documents(overview, "configServers")));
        for (BsonDocument shard : documents(overview, "shards")) {
            sets.add(replicaSet(text(shard, "shard"), documents(shard, "members")));
        }
        List<Problem> problems = problems(overview, sets);
        for (Problem problem : problems) {
            // A host without a cluster probes config servers that do not exist, and have lost nothing.
            if (problem.code().equals("notJoined")
                    && documents(overview, "hosts").isEmpty()) {
                return new ClusterStatus(false, List.of(), List.of(), List.of(), List.of(), List.of(problem));
            }
        }
        return new ClusterStatus(
                problems.isEmpty(), hosts(overview), localities(overview), sets, moves(overview), problems);
    }

    String toJson() {
        return Records.encode(this)
                .toJson(JsonWriterSettings.builder().indent(true).build());
    }

    private static List<Host> hosts(BsonDocument overview) {
        Map<String, BsonDocument> routers = new HashMap<>();
        for (BsonDocument router : documents(overview, "routers")) {
            routers.put(text(router, "host"), router);
        }
        List<Host> hosts = new ArrayList<>();
        for (BsonDocument host : documents(overview, "hosts")) {
            BsonDocument router = routers.getOrDefault(text(host, "host"), new BsonDocument());
            hosts.add(new Host(
                    text(host, "host"),
                    text(host, "state"),
                    text(router.containsKey("version") ? router : host, "version"),
                    text(host, "locality"),
                    strings(host, "zones"),
                    router.containsKey("keys") ? Integer.valueOf((int) number(router, "keys")) : null,
                    router.containsKey("sameKeys") ? Boolean.valueOf(flag(router, "sameKeys")) : null));
        }
        return hosts;
    }

    private static List<Locality> localities(BsonDocument overview) {
        List<Locality> localities = new ArrayList<>();
        for (BsonDocument locality : documents(overview, "localities")) {
            localities.add(
                    new Locality(text(locality, "name"), text(locality, "ifLost"), strings(locality, "replicaSets")));
        }
        return localities;
    }

    private static ReplicaSet replicaSet(String name, List<BsonDocument> described) {
        List<Member> members = new ArrayList<>();
        String primary = null;
        int voters = 0;
        int running = 0;
        for (BsonDocument each : described) {
            Member member = new Member(
                    text(each, "host"),
                    text(each, "state"),
                    text(each, "version"),
                    number(each, "lagSeconds"),
                    !each.containsKey("votes") || number(each, "votes") > 0);
            members.add(member);
            if (member.state().equals("PRIMARY")) {
                primary = member.address();
            }
            if (member.votes()) {
                voters++;
                running += member.state().equals(DOWN) ? 0 : 1;
            }
        }
        return new ReplicaSet(name, primary, primary == null && 2 * running <= voters, members);
    }

    private static List<Move> moves(BsonDocument overview) {
        List<Move> moves = new ArrayList<>();
        for (BsonDocument set : documents(overview, "replicaSets")) {
            if (set.get("move") instanceof BsonDocument move) {
                String description = text(move, "reason")
                        + (move.containsKey("from") ? " from " + text(move, "from") : "")
                        + (move.containsKey("to") ? " to " + text(move, "to") : "");
                moves.add(new Move("member", text(set, "name"), description, text(move, "blockedBy")));
            }
        }
        for (BsonDocument move : documents(overview, "movements")) {
            moves.add(new Move(
                    text(move, "kind"), text(move, "subject"), text(move, "description"), text(move, "waitingFor")));
        }
        return moves;
    }

    private static List<Problem> problems(BsonDocument overview, List<ReplicaSet> sets) {
        List<Problem> problems = new ArrayList<>();
        List<String> lost = sets.stream()
                .filter(ReplicaSet::lostMajority)
                .map(ReplicaSet::name)
                .toList();
        // Members that have stopped because their copies diverged look down, but starting them is no remedy.
        boolean diverged = documents(overview, "problems").stream()
                .anyMatch(found -> text(found, "code").equals(DIVERGED));
        if (!lost.isEmpty() && !diverged) {
            problems.add(new Problem(
                    "lostMajority",
                    "No majority of " + String.join(", ", lost) + " is reachable",
                    "Start the members that are down. If they cannot return, run 'ostraka recover' with the same address and login; it prints its plan first. See docs/runbooks/lost-majority.md.",
                    ""));
        }
        for (BsonDocument found : documents(overview, "problems")) {
            problems.add(new Problem(
                    text(found, "code"), text(found, "title"), text(found, "detail"), text(found, "command")));
        }
        problems.sort(Comparator.comparing(problem -> !problem.code().equals(DIVERGED)));
        // Only listHosts finds some of the problems, so a cluster is not healthy without its reply.
        if (problems.isEmpty()
                && !documents(overview, "hosts").isEmpty()
                && documents(overview, "replicaSets").isEmpty()) {
            problems.add(new Problem(
                    "placementUnknown",
                    "The config servers have not listed the hosts",
                    "A new primary needs a few seconds to hear from them. If this lasts, the command gives the cause.",
                    "db.adminCommand({listHosts: 1})"));
        }
        return problems;
    }
}
