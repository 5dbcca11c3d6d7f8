package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.list;
import static io.ostraka.router.monitor.Replies.problem;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.core.error.CommandException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Adds the hosts and the outages to the reply of {@code clusterOverview}. Single use. */
@NullMarked
final class ClusterHosts {
    /** The problems of {@code listHosts} offer this if no command ends them. The overview already has its reply. */
    private static final String LIST_COMMAND = "db.adminCommand({listHosts: 1})";

    private final ClusterProbe probe;
    private final Collection<ReplicaSetHealth> sets;
    private BsonDocument listing = new BsonDocument();

    ClusterHosts(ClusterProbe probe, Collection<ReplicaSetHealth> sets) {
        this.probe = probe;
        this.sets = sets;
    }

    /** Asks the config server primary for its view. Without that, the hosts are those that this router remembers. */
    void load() {
        try {
            listing = probe.runOnConfig("admin", new Document("listHosts", 1));
            probe.known.rememberHosts(list(listing, "hosts"));
        } catch (CommandException e) {
            probe.operation.checkAlive(); // A new primary may not have heard from its hosts yet.
        }
    }

    /** Also gives each member and router of a host the field {@code onHost}, and returns the problems. */
    List<Document> addTo(Document reply, List<Document> routers) {
        Map<String, List<String>> hosts = probe.known.hosts();
        Set<String> silent = new HashSet<>();
        for (Document router : routers) {
            String address = router.getString("host");
            if (router.containsKey("error")) {
                silent.add(address);
            }
            if (hosts.containsKey(address)) {
                router.append("onHost", address);
            }
        }
        HostOutages outages = new HostOutages(hosts, sets, silent);
        Map<String, List<Document>> members = new HashMap<>();
        for (ReplicaSetHealth set : sets) {
            for (Document member : set.members()) {
                outages.hostOf(member.getString("host")).ifPresent(host -> {
                    member.append("onHost", host);
                    members.computeIfAbsent(host, _ -> new ArrayList<>())
                            .add(new Document("replicaSet", set.shard().name())
                                    .append("address", member.get("host"))
                                    .append("state", member.get("state")));
                });
            }
        }
        Map<String, BsonDocument> listed = new TreeMap<>();
        probe.known.listedHosts().forEach(host -> listed.put(text(host, "host"), host));
        List<Document> rows = new ArrayList<>();
        for (String host : isCurrent() ? listed.keySet() : hosts.keySet()) {
            rows.add(describe(
                    host,
                    listed.getOrDefault(host, new BsonDocument()),
                    members.getOrDefault(host, List.of()),
                    outages.isLost(host)));
        }
        if (!rows.isEmpty()) {
            reply.append("hosts", rows).append("replicaSets", list(listing, "replicaSets"));
            if (listing.containsKey("placement")) {
                reply.append("placement", listing.get("placement")).append("localities", list(listing, "localities"));
            }
            if (sets.stream().anyMatch(set -> !set.hasMajorityWith(-1) && isOnHosts(set))) {
                reply.append("survivesHostLoss", false);
            } else if (isCurrent()) {
                reply.append("survivesHostLoss", listing.get("survivesHostLoss"));
            }
        }
        return problems(outages);
    }

    private boolean isCurrent() {
        return !list(listing, "hosts").isEmpty();
    }

    private static boolean isOnHosts(ReplicaSetHealth set) {
        return set.members().stream().allMatch(member -> member.containsKey("onHost"));
    }

    /** The config servers notice a lost host only after some seconds, and do not say whether a draining one runs. */
    private Document describe(String host, BsonDocument listed, List<Document> probedMembers, boolean lost) {
        Document row = new Document("host", host)
                .append("version", "")
                .append("locality", "")
                .append("zones", List.of());
        row.putAll(listed);
        String state = text(listed, "state");
        if (!isCurrent() || lost) {
            row.append("members", probedMembers).remove("silentSeconds");
            state = state.equals("draining") ? state : lost ? "away" : "up";
        }
        return row.append("state", state).append("reachable", !lost);
    }

    private List<Document> problems(HostOutages outages) {
        Set<String> reported = new HashSet<>();
        for (BsonDocument host : list(listing, "hosts")) {
            // A removal is the remedy for a lost host, and has a problem of its own while it is blocked.
            if (!text(host, "state").equals("up")) {
                reported.add(text(host, "host"));
            }
        }
        List<Document> problems = outages.problems(reported);
        for (BsonDocument found : list(listing, "problems")) {
            String command = text(found, "command");
            problems.add(problem(
                    text(found, "code"),
                    text(found, "title"),
                    text(found, "detail"),
                    command.equals(LIST_COMMAND) ? "" : command));
        }
        return problems;
    }
}
