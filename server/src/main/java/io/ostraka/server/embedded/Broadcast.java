package io.ostraka.server.embedded;

import org.jspecify.annotations.NullMarked;

/**
 * A query on a sharded collection that the shard key cannot target.
 *
 * @param namespace the collection, as {@code database.collection}
 * @param command the command's name, such as {@code find}
 * @param filter the normalized filter as JSON, truncated if it is very long
 * @param reason why the router cannot select shards
 */
@NullMarked
public record Broadcast(String namespace, String command, String filter, String reason) {
    @Override
    public String toString() {
        return command + " on " + namespace + " with filter " + filter + ": " + reason;
    }
}
