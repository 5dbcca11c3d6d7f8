package io.ostraka.sharding.config.shards;

import io.ostraka.core.operation.Operation;
import java.util.List;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The users and roles of the config servers. The arguments are documents of a shard's system collections. */
@NullMarked
public interface ClusterUsers {
    /** Throws if the cluster defines one of the roles differently. */
    void check(List<BsonDocument> users, List<BsonDocument> roles);

    /** Repeats the check and adds what is missing, in one atomic write. Returns the fields that report the result. */
    BsonDocument adopt(List<BsonDocument> users, List<BsonDocument> roles, Operation operation);
}
