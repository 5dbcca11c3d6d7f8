package io.ostraka.sharding.config.services;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.protocol.DdlReplies.HashVersionReply;
import io.ostraka.sharding.protocol.IndexRequests.HashVersionRequest;
import io.ostraka.sharding.remote.ShardCaller;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Chooses the hash function of a new shard key. */
@NullMarked
public final class HashSelection {
    private HashSelection() {}

    /** For a collection that will be copied, whose indexes are therefore built again. */
    public static ShardKey forCopy(int format, ShardKey key) {
        return key.withHashVersion(HashVersion.forFormat(format).forShardKey(format));
    }

    /** For a collection that stays on its shard: the key must agree with the hashed indexes there. */
    public static ShardKey inPlace(
            ShardCaller shards, int format, Namespace namespace, ShardKey key, ShardId owner, Operation operation) {
        if (!key.hasHashed() && !DataFormat.HASH_VERSION_3.isAllowedIn(format)) {
            return key;
        }
        try {
            Optional<HashVersion> inUse = HashVersionReply.parse(
                            shards.call(owner, new HashVersionRequest(namespace).toBson(), operation.deadline()))
                    .inUse()
                    .map(HashVersion::forIndex);
            if (inUse.orElse(HashVersion.V1).compareTo(forCopy(format, key).hashVersion()) > 0) {
                throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                        "Cannot shard '%s' by %s: its hashed index uses a newer data format than the cluster. Finish the upgrade with setFeatureCompatibilityVersion.",
                        namespace, key);
            }
            return inUse.map(version -> key.withHashVersion(version.forShardKey(format)))
                    .orElseGet(() -> forCopy(format, key));
        } catch (CommandException e) {
            if (e.code() != ErrorCode.COMMAND_NOT_FOUND) {
                throw e;
            }
            return key.withHashVersion(HashVersion.V1);
        }
    }
}
