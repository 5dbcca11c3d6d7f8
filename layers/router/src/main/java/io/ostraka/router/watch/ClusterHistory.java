package io.ostraka.router.watch;

import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.placement.ShardId;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** The facts from which one stream chooses its shards. Each call asks the cluster, and can throw its errors. */
@NullMarked
interface ClusterHistory {
    /** The shards, oldest first. The list includes no change after {@code time}. */
    record ShardList(List<PlacementEvent.ShardAdded> shards, long time) {}

    /** The shards of an earlier time, divided by whether they are still in the cluster. */
    record Membership(Set<ShardId> remaining, Set<ShardId> removed) {
        Set<ShardId> all() {
            Set<ShardId> all = new TreeSet<>(remaining);
            all.addAll(removed);
            return all;
        }
    }

    /** The shards that held a collection or database from a time on. There are none after it was dropped or untracked. */
    record Holders(long time, Set<ShardId> shards) {}

    /** The tokens of a cursor's first events, and the position up to which it has searched. */
    record Batch(List<ResumeToken> events, ResumeToken end) {}

    /** Returns the latest cluster time that this router has seen. */
    long clusterTime();

    /** Returns the start time of a new stream on these shards, or on all if the argument is empty. */
    long startTime(Optional<Set<ShardId>> shards);

    ShardList shards();

    /** Returns when the current shard of this name was added, or empty if there is none. */
    Optional<Long> addedAt(ShardId shard);

    /** Returns the stream's current target, or empty if it has no collection or a DDL operation is running on that. */
    Optional<StreamTarget> target();

    /** Opens the stream's feed of placement events after a time, once the config servers have reached {@code through}. */
    void followCatalog(long after, long through);

    /** Returns the placement events after one time and through another, or empty if there are too many to hold. */
    Optional<List<PlacementEvent>> events(long after, long through);

    /** Returns the additions and removals of shards after one time and through another. */
    List<PlacementEvent> shardEvents(long after, long through);

    /** Returns the entries of {@code config.placementHistory} for a collection or database, oldest first. */
    List<Holders> holders(String name);

    /** Whether a shard that was added after a time brought the stream's database, or any for a stream of the cluster. */
    boolean broughtDatabase(PlacementEvent.ShardAdded shard, long after);

    /** Returns the stream's first events on a shard after a position, once the shard has reached its addition. */
    Batch firstEvents(PlacementEvent.ShardAdded shard, ResumeToken after);

    /** Returns the first events of any kind that a shard has from a time on. */
    Batch anyEvents(PlacementEvent.ShardAdded shard, long from);

    /** Returns the shards of a time. The catalog feed must be open, so that it reports each change that the result lacks. */
    default Membership shardsAt(long time) {
        ShardList current = shards();
        Set<ShardId> addedLater = new HashSet<>();
        Set<ShardId> removed = new TreeSet<>();
        for (PlacementEvent event : shardEvents(time, current.time())) {
            if (event instanceof PlacementEvent.ShardAdded added) {
                addedLater.add(added.shard());
            } else if (event instanceof PlacementEvent.ShardRemoved(ShardId shard) && !addedLater.contains(shard)) {
                removed.add(shard);
            }
        }
        Set<ShardId> remaining = new TreeSet<>();
        current.shards().stream()
                .filter(added -> !added.isAfter(time) && !removed.contains(added.shard()))
                .forEach(added -> remaining.add(added.shard()));
        return new Membership(remaining, removed);
    }
}
