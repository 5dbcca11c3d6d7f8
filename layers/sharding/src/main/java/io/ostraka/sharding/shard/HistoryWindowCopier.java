package io.ostraka.sharding.shard;

import static io.ostraka.command.admin.ClusterParameters.SNAPSHOT_HISTORY;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.member.StoredRules;
import io.ostraka.sharding.protocol.MembershipRequests.CheckClusterRequest;
import io.ostraka.sharding.protocol.MembershipRequests.ConfirmRequest;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a shard's replicated copy of the cluster parameters {@code snapshotHistory} and {@code deletedDataRetention},
 * which the config servers report with each
 * cluster check. Secondaries and restarted members read that copy.
 */
@NullMarked
public record HistoryWindowCopier(ConfigLink config, StoredRules rules) implements ConfigLink.ClusterCheckListener {
    @Override
    public void replied(CheckClusterRequest request, BsonDocument reply, Operation task) {
        if (differences(reply).isEmpty()) {
            return;
        }
        Operation operation = task.task("copyClusterParameter", task.deadline().atMost(Timeouts.PRIMARY.millis()));
        // A former config server primary can report an earlier, shorter window, and expired history cannot return.
        var _ = config.call(new ConfirmRequest().toBson(), operation.deadline());
        BsonDocument confirmed = config.call(request.toBson(), operation.deadline());
        BsonDocument changed = differences(confirmed);
        if (!changed.isEmpty()) {
            rules.copyParameter(changed, operation);
        }
    }

    private BsonDocument differences(BsonDocument reply) {
        BsonDocument changed = new BsonDocument();
        Stream.of(SNAPSHOT_HISTORY, ClusterParameters.DELETED_DATA_RETENTION)
                .filter(name -> reply.containsKey(name)
                        && !reply.get(name).equals(rules.all().parameters().value(name)))
                .forEach(name -> changed.put(name, reply.get(name)));
        return changed;
    }
}
