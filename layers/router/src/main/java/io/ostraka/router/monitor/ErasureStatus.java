package io.ostraka.router.monitor;

import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Combines the members' replies to {@code erasureStatus}.
 *
 * @param erasedBefore by shard; it lacks a shard unless all of its members have reported a time
 */
@NullMarked
record ErasureStatus(Map<ShardId, Long> erasedBefore, List<Document> holds, boolean complete) {
    static ErasureStatus collect(ClusterProbe probe, String self) {
        List<ClusterProcess> members = ClusterProcess.all(probe, self).stream()
                .filter(process -> process.shard().isPresent())
                .toList();
        List<Optional<BsonDocument>> replies =
                probe.parallel(members, each -> probe.call(each.host(), "admin", new Document("erasureStatus", 1)));
        Map<ShardId, Long> times = new HashMap<>();
        List<Document> holds = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            ClusterProcess member = members.get(i);
            BsonDocument reply = replies.get(i).orElseGet(BsonDocument::new);
            times.merge(
                    member.shard().orElseThrow(),
                    reply.getDateTime("erasedBefore", new BsonDateTime(0)).getValue(),
                    Math::min);
            if (reply.isEmpty()) {
                holds.add(hold(
                        member.toDocument(),
                        "absentMember",
                        "The member did not reply: " + probe.failure(member.host())));
            }
            Replies.list(reply, "heldBy")
                    .forEach(hold -> holds.add(
                            hold(member.toDocument(), Replies.text(hold, "reason"), Replies.text(hold, "detail"))));
        }
        for (ShardId shard : new TreeSet<>(times.keySet())) {
            if (members.stream()
                    .noneMatch(member -> member.primary() && member.shard().equals(Optional.of(shard)))) {
                times.put(shard, 0L);
                holds.add(hold(
                        new Document("shard", shard.name()),
                        "noPrimary",
                        "Without a primary, the list of members is not certain."));
            }
        }
        List<Document> ofHosts = times.getOrDefault(ShardId.CONFIG, 0L) > 0 ? holdsOfHosts(probe) : List.of();
        holds.addAll(ofHosts);
        boolean complete = ofHosts.isEmpty() && !times.containsValue(0L);
        times.values().removeIf(time -> time == 0 || !ofHosts.isEmpty());
        return new ErasureStatus(times, holds, complete);
    }

    /** The files of a host's former members belong to no replica set, so no pass reaches them. */
    private static List<Document> holdsOfHosts(ClusterProbe probe) {
        List<Document> holds = new ArrayList<>();
        for (BsonDocument host : Replies.list(probe.runOnConfig("admin", new Document("listHosts", 1)), "hosts")) {
            Document name = new Document("host", Replies.text(host, "host"));
            if (Replies.text(host, "state").equals("away")) {
                holds.add(
                        hold(
                                name,
                                "absentHost",
                                "The host may have the files of former members. Start it. If it is lost, run removeHost, and destroy its files only after that has completed."));
            } else if (!host.getArray("keptData").isEmpty()
                    || !host.getArray("formerMembers", new BsonArray()).isEmpty()) {
                holds.add(hold(name, "keptData", "The host keeps the files of a former member. See listHosts."));
            }
        }
        return holds;
    }

    private static Document hold(Document place, String reason, String detail) {
        return place.append("reason", reason).append("detail", detail);
    }

    Document toDocument() {
        Document reply = new Document();
        if (complete) {
            reply.append("erasedBefore", new BsonDateTime(Collections.min(erasedBefore.values())));
        }
        return reply.append("heldBy", holds);
    }

    /** Removes from a reply of {@code zoneViolations} the history that its shard has erased. */
    Document withoutErasedHistory(BsonDocument violations) {
        List<BsonDocument> left = Replies.list(violations, "violations").stream()
                .filter(each -> !each.isDateTime("leftAt")
                        || erasedBefore.getOrDefault(new ShardId(Replies.text(each, "shard")), 0L)
                                <= each.getDateTime("leftAt").getValue())
                .toList();
        return new Document("violations", left)
                .append("missingShards", violations.get("missingShards"))
                .append("missingHosts", violations.getArray("missingHosts", new BsonArray()));
    }
}
