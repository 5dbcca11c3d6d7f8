package io.ostraka.sharding.shard;

import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.placement.Departures;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The config servers' description of a database whose primary is this shard.
 *
 * @param tracked the names of its tracked collections
 * @param configTime the time of the reply, which follows this shard's writes for every move that had committed
 * @param term the term that this member had applied before the request
 * @param departures the latest of the {@link Departures} that it had applied before the request
 */
@NullMarked
record KnownDatabase(BsonDocument version, Set<String> tracked, long configTime, long term, long departures) {

    boolean tracks(Optional<String> collection) {
        return collection.filter(tracked::contains).isPresent();
    }

    /** Whether a name has not left this shard since. The primary of another term may have run a release without departures. */
    boolean isCurrent(String name, Snapshot snapshot) {
        return snapshot.position().term() == term && Departures.latest(snapshot, name) <= departures;
    }

    boolean hasMoved() {
        return version.getInt32("lastMod").getValue() > 1;
    }
}
