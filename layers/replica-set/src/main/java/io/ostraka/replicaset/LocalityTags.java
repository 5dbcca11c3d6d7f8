package io.ostraka.replicaset;

import io.ostraka.core.operation.Operation;
import io.ostraka.wire.replicaset.ReadRouting;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The localities of the members that run on hosts, which the primary stores as a tag of each member. */
@NullMarked
public record LocalityTags(List<Entry> members) {
    /** {@code locality} is empty if the member's host has none. */
    public record Entry(String address, String locality) {}

    /** Reconfigures the replica set if a tag differs. Other tags, and members that are not listed, stay as they are. */
    public void store(ReplicaSet set, Operation operation) {
        ReplicaSetConfig config = MemberChange.config(set);
        List<ReplicaSetConfig.Member> tagged = new ArrayList<>();
        for (ReplicaSetConfig.Member member : config.members()) {
            tagged.add(tag(member));
        }
        MemberChange.store(set, config, tagged, operation);
    }

    ReplicaSetConfig.Member tag(ReplicaSetConfig.Member member) {
        BsonDocument tags = member.tags().clone();
        for (Entry entry : members) {
            if (!entry.address().equals(member.host())) {
                continue;
            }
            if (entry.locality().isEmpty()) {
                tags.remove(ReadRouting.LOCALITY_TAG);
            } else {
                tags.put(ReadRouting.LOCALITY_TAG, new BsonString(entry.locality()));
            }
        }
        return new ReplicaSetConfig.Member(
                member.id(),
                member.host(),
                member.priority(),
                member.votes(),
                member.hidden(),
                tags,
                member.horizons());
    }
}
