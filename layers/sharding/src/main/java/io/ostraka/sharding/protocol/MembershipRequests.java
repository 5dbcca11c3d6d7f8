package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.time.Duration;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Commands that add and remove shards and keep them consistent with the config servers. */
@NullMarked
public final class MembershipRequests {
    private MembershipRequests() {}

    /** Stores the identity of a shard or, with {@code onlyAsk}, only checks that it can join. */
    public record JoinRequest(
            ShardId shard, Optional<Boolean> onlyAsk, ObjectId clusterId, String configsvrConnectionString) {
        public static final String NAME = "_shardsvrJoin";

        public static JoinRequest parse(Fields fields) {
            return new JoinRequest(
                    new ShardId(fields.ownString()),
                    fields.value("onlyAsk").map(_ -> fields.bool("onlyAsk", false)),
                    fields.requiredValue("clusterId").asObjectId().getValue(),
                    fields.requiredString("configsvrConnectionString"));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(shard.name()));
            onlyAsk.ifPresent(value -> command.append("onlyAsk", BsonBoolean.valueOf(value)));
            command.append("clusterId", new BsonObjectId(clusterId));
            command.append("configsvrConnectionString", new BsonString(configsvrConnectionString));
            return command;
        }
    }

    /** Runs the range deletions of a draining shard and reports the remaining work. */
    public record CleanUpRequest() {
        public static final String NAME = "_shardsvrCleanUp";

        public static CleanUpRequest parse(Fields fields) {
            return new CleanUpRequest();
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonInt32(1));
        }
    }

    /** Drops the empty collections of a drained shard. */
    public record DropLeftRequest() {
        public static final String NAME = "_shardsvrDropLeft";

        public static DropLeftRequest parse(Fields fields) {
            return new DropLeftRequest();
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonInt32(1));
        }
    }

    /** Lists a shard's collections for a consistency check. */
    public record LocalCatalogRequest(String database) {
        public static final String NAME = "_shardsvrLocalCatalog";

        public static LocalCatalogRequest parse(Fields fields) {
            return new LocalCatalogRequest(fields.ownString());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(database));
        }
    }

    /** Fails with IllegalOperation unless the checksums of a shard's owned ranges match the catalog. */
    public record CheckOwnershipRequest(ShardId shard, BsonDocument ownedRanges) {
        public static final String NAME = "_configsvrCheckOwnership";

        public static CheckOwnershipRequest parse(Fields fields) {
            return new CheckOwnershipRequest(
                    new ShardId(fields.ownString()),
                    fields.requiredValue("ownedRanges").asDocument());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(shard.name())).append("ownedRanges", ownedRanges);
        }
    }

    /** Confirms that the receiver is still the config server primary. */
    public record ConfirmRequest() {
        public static final String NAME = "_configsvrConfirm";

        public static ConfirmRequest parse(Fields fields) {
            return new ConfirmRequest();
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonInt32(1));
        }
    }

    /** Checks whether a DDL operation on the collection is in progress. */
    public record IsChangingRequest(Namespace namespace) {
        public static final String NAME = "_configsvrIsChanging";

        public static IsChangingRequest parse(Fields fields) {
            return new IsChangingRequest(Namespace.parse(fields.ownString()));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()));
        }
    }

    /** A shard's periodic request for the config servers' cluster ID and the parameters that it copies. It also tells them its own cluster ID. */
    public record CheckClusterRequest(ObjectId clusterId) {
        public static final String NAME = "_configsvrCheckCluster";

        /** How often a shard's primary sends this request. */
        public static final Duration INTERVAL = Duration.ofSeconds(3);

        public static CheckClusterRequest parse(Fields fields) {
            if (fields.own() instanceof BsonObjectId id) {
                return new CheckClusterRequest(id.getValue());
            }
            throw ErrorCode.TYPE_MISMATCH.because("%s must be an ObjectId", NAME);
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonObjectId(clusterId));
        }
    }
}
