package io.ostraka.node.command.replication;

import io.ostraka.command.admin.Role;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import java.util.Optional;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;

/** A replica set member's fields in {@code hello}. */
public final class MemberRole implements Role {
    private final Snapshots snapshots;
    private final ReplicaSet set;

    public MemberRole(Snapshots snapshots, ReplicaSet set) {
        this.snapshots = snapshots;
        this.set = set;
    }

    @Override
    public boolean isWritable() {
        return set.standalone().isMaintenance()
                || (set.group().leadership().isPresent() && !set.standalone().awaitsInitiate());
    }

    @Override
    public BsonDocument helloFields() {
        return helloFields("");
    }

    @Override
    public BsonDocument helloFields(String serverName) {
        if (set.standalone().isShown()) {
            return new BsonDocument();
        }
        Optional<ReplicaSetConfig> config = set.config();
        Optional<ReplicaSetConfig.Member> self = set.self();
        if (config.isEmpty() || self.isEmpty() || set.standalone().awaitsInitiate()) {
            return new BsonDocument("secondary", BsonBoolean.FALSE)
                    .append("info", new BsonString("Does not have a valid replica set config"))
                    .append("isreplicaset", BsonBoolean.TRUE);
        }
        MemberState state = set.state();
        String horizon = self.get().horizonOf(serverName);
        BsonDocument fields = new BsonDocument("setName", new BsonString(set.name()))
                .append("setVersion", new BsonInt32(config.get().version()))
                .append("secondary", BsonBoolean.valueOf(state == MemberState.SECONDARY))
                .append("hosts", hosts(config.get(), horizon, ReplicaSetConfig.Member::isElectable));
        BsonArray passives = hosts(config.get(), horizon, other -> !other.isElectable());
        if (!passives.isEmpty()) {
            fields.append("passives", passives);
        }
        set.primary()
                .flatMap(config.get()::member)
                .ifPresent(primary -> fields.append("primary", new BsonString(primary.hostIn(horizon))));
        if (!self.get().isElectable()) {
            fields.append("passive", BsonBoolean.TRUE);
        }
        if (self.get().hidden()) {
            fields.append("hidden", BsonBoolean.TRUE);
        }
        if (!self.get().tags().isEmpty()) {
            fields.append("tags", self.get().tags());
        }
        fields.append("me", new BsonString(self.get().hostIn(horizon)));
        if (state == MemberState.PRIMARY) {
            fields.append("electionId", electionId());
        }
        return fields.append("lastWrite", lastWrite());
    }

    private static BsonArray hosts(ReplicaSetConfig config, String horizon, Predicate<ReplicaSetConfig.Member> which) {
        return new BsonArray(config.members().stream()
                .filter(other -> !other.hidden())
                .filter(which)
                .map(other -> new BsonString(other.hostIn(horizon)))
                .toList());
    }

    /** Increases with the term, as drivers require. */
    private BsonObjectId electionId() {
        return new BsonObjectId(new ObjectId(String.format(java.util.Locale.ROOT, "7fffffff%016x", snapshots.term())));
    }

    private BsonDocument lastWrite() {
        BsonDocument position = opTime(snapshots, set);
        BsonDateTime date =
                new BsonDateTime(Integer.toUnsignedLong(new BsonTimestamp(snapshots.time()).getTime()) * 1000);
        return new BsonDocument("opTime", position)
                .append("lastWriteDate", date)
                .append("majorityOpTime", position)
                .append("majorityWriteDate", date);
    }

    /** Returns the last applied optime. */
    static BsonDocument opTime(Snapshots snapshots, ReplicaSet set) {
        return new BsonDocument("ts", new BsonTimestamp(snapshots.time())).append("t", new BsonInt64(snapshots.term()));
    }
}
