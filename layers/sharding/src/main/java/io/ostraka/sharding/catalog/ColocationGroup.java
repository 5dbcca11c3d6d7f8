package io.ostraka.sharding.catalog;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonMaxKey;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Collections of one database whose chunks follow those of the first, the leader. Bounds are rounded down to the shared prefix of
 * the shard keys. Each member stores {@code colocation: {group, fields, joined}} in {@code config.collections}.
 *
 * @param fields the length of the shared prefix
 * @param members in the order in which they joined
 */
@NullMarked
public record ColocationGroup(int fields, List<CollectionRow> members) {
    public static final String FIELD = "colocation";

    /** A range of a member, and the shard on which it belongs. */
    public record Placement(Namespace namespace, BsonDocument min, BsonDocument max, ShardId shard) {}

    /** Returns the groups with at least two members. */
    public static List<ColocationGroup> all(List<CollectionRow> collections) {
        Map<BsonValue, List<CollectionRow>> byGroup = new LinkedHashMap<>();
        collections.stream()
                .filter(row -> row.document().containsKey(FIELD))
                .sorted(Comparator.comparing(row -> membership(row).getTimestamp("joined")))
                .forEach(row -> byGroup.computeIfAbsent(membership(row).getObjectId("group"), _ -> new ArrayList<>())
                        .add(row));
        return byGroup.values().stream()
                .filter(members -> members.size() > 1)
                .map(members -> new ColocationGroup(
                        membership(members.getFirst()).getInt32("fields").getValue(), members))
                .toList();
    }

    public static Optional<ColocationGroup> of(ClusterCatalog catalog, Namespace namespace) {
        return catalog.collection(namespace)
                .filter(row -> row.document().containsKey(FIELD))
                .flatMap(_ -> all(catalog.collections(Optional.of(namespace.database()))).stream()
                        .filter(group -> group.member(namespace).isPresent())
                        .findFirst());
    }

    /** Returns the collection whose zone ranges apply to one: the leader of its group, or itself. */
    public static Namespace leaderOf(ClusterCatalog catalog, Namespace namespace) {
        return of(catalog, namespace).map(group -> group.leader().namespace()).orElse(namespace);
    }

    /** Throws IllegalOperation if the collection is in a group. {@code action} is a verb phrase. */
    public static void reject(ClusterCatalog catalog, Namespace namespace, String action) {
        if (of(catalog, namespace).isPresent()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot %s '%s' while it is colocated. Repeat its shardCollection with colocateWith: false first.",
                    action, namespace);
        }
    }

    private static BsonDocument membership(CollectionRow row) {
        return row.document().getDocument(FIELD);
    }

    public CollectionRow leader() {
        return members.getFirst();
    }

    public Optional<CollectionRow> member(Namespace namespace) {
        return members.stream().filter(row -> row.namespace().equals(namespace)).findFirst();
    }

    /** Rounds a bound of any member down to the shared prefix, and returns it as a bound of {@code key}. */
    public BsonDocument translate(BsonDocument bound, ShardKey key) {
        return key.bounds().translate(bound, fields);
    }

    /** Returns the leader's chunks in terms of another key. A prefix value that spans several chunks goes with the last. */
    public List<Placement> placement(ClusterCatalog catalog, Namespace namespace, ShardKey key) {
        return catalog.chunks(leader().namespace()).stream()
                .map(chunk -> new Placement(
                        namespace, translate(chunk.min(), key), translate(chunk.max(), key), chunk.shard()))
                .filter(range -> !Arrays.equals(
                        key.bounds().encode(range.min), key.bounds().encode(range.max)))
                .toList();
    }

    /** Whether one chunk of the leader on this shard covers a member's range. A value that spans several chunks goes with the last. */
    boolean isOnShard(ClusterCatalog catalog, BsonDocument min, BsonDocument max, ShardId shard) {
        ShardKey key = leader().key();
        byte[] end = key.bounds().encode(translate(max, key));
        BsonDocument last = translate(min, key);
        List.copyOf(last.keySet()).stream().skip(fields).forEach(field -> last.put(field, new BsonMaxKey()));
        return catalog.chunk(leader().namespace(), key.bounds().encode(last))
                .filter(chunk -> chunk.shard().equals(shard))
                .filter(chunk -> Arrays.compareUnsigned(end, key.bounds().encode(translate(chunk.max(), key))) <= 0)
                .isPresent();
    }

    /** Returns the member that leads after the leader has left. */
    CollectionRow successor() {
        return members.get(1);
    }

    /** Returns the changes that give a collection the leader's zone ranges, in terms of its own key. */
    List<CatalogStore.Change> copyZoneRanges(ClusterCatalog catalog, Namespace namespace, ShardKey key) {
        List<CatalogStore.Change> changes = new ArrayList<>();
        BsonDocument ofLeader =
                new BsonDocument("ns", new BsonString(leader().namespace().toString()));
        for (BsonDocument range : catalog.store().find("tags", ofLeader)) {
            BsonDocument min;
            BsonDocument max;
            try {
                min = translate(leader().key().bounds().complete(range.getDocument("min")), key);
                max = translate(leader().key().bounds().complete(range.getDocument("max")), key);
            } catch (CommandException ignoredByTheBalancerToo) {
                continue;
            }
            // A range that was written directly to config.tags can lie inside one prefix value.
            if (!min.equals(max)) {
                changes.add(new CatalogStore.Change.Put(
                        "tags",
                        range.clone()
                                .append("_id", new BsonObjectId(catalog.ids().objectId()))
                                .append("ns", new BsonString(namespace.toString()))
                                .append("min", min)
                                .append("max", max)));
            }
        }
        return changes;
    }

    /** Throws unless a zone range is the leader's and divides no prefix value. */
    public void checkZoneRange(Namespace namespace, BsonDocument min, BsonDocument max) {
        ShardKey key = leader().key();
        if (!leader().namespace().equals(namespace)) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "'%s' cannot have zone ranges of its own: it follows those of '%s'",
                    namespace, leader().namespace());
        }
        for (BsonDocument bound :
                List.of(key.bounds().complete(min), key.bounds().complete(max))) {
            if (!translate(bound, key).equals(bound)) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Zone bound %s of '%s' would divide a colocated value. Use MinKey after the first %d field(s).",
                        bound, namespace, fields);
            }
        }
    }
}
