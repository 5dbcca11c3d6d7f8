package io.ostraka.router.monitor;

import io.ostraka.command.admin.ResourceHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Builds the reply of {@code clusterResources} from the history that each process keeps. */
@NullMarked
final class ClusterResources {
    private static final List<String> FIELDS =
            List.of("process", "cores", "heapLimitBytes", "memoryLimitBytes", "cpuCores", "residentBytes", "heapBytes");

    private ClusterResources() {}

    static Document build(ClusterProbe probe, String self, long seconds) {
        List<ClusterProcess> all = ClusterProcess.all(probe, self);
        long end = probe.services.clock().wallMillis() - ResourceHistory.DELAY_MILLIS;
        List<Optional<BsonDocument>> replies = probe.parallel(
                all, each -> probe.call(each.host(), "admin", new Document(ResourceHistory.COMMAND, seconds)));
        List<Document> members = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            Optional<BsonDocument> reply = replies.get(i);
            if (reply.isEmpty()) {
                missing.add(all.get(i).host());
                continue;
            }
            Document member = all.get(i).toDocument();
            FIELDS.forEach(name -> member.append(name, reply.get().get(name)));
            members.add(member);
        }
        return new Document("start", new BsonDateTime(end - seconds * 1_000))
                .append("end", new BsonDateTime(end))
                .append("members", members)
                .append("missingMembers", missing);
    }
}
