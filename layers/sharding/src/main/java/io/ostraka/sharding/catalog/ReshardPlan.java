package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * What a resharding is to make, decided before its first step so that each leader does the same.
 *
 * @param id names it everywhere
 * @param namespace the collection
 * @param uuid the collection as it is
 * @param generation its generation as it is
 * @param key the new shard key
 * @param newUuid the collection as it will be
 * @param newGeneration its generation then
 * @param parts its first chunks, meeting end to end
 * @param zones the rows of {@code config.tags} it will have
 * @param simpleCollation whether the client knows that the order of a shard key is that of bytes
 * @param wallMillis when it was asked for
 * @param purpose what a client has asked for
 * @param unique whether the new key is unique, which only a revert can restore
 * @param reversal the way back, if the operation is reversible
 */
public record ReshardPlan(
        UUID id,
        Namespace namespace,
        UUID uuid,
        Generation generation,
        ShardKey key,
        UUID newUuid,
        Generation newGeneration,
        List<Part> parts,
        List<BsonDocument> zones,
        boolean simpleCollation,
        long wallMillis,
        Purpose purpose,
        boolean unique,
        Optional<Reversal> reversal) {

    /** The resharding back to the current layout, and how long after the commit that layout is retained. */
    public record Reversal(ReshardPlan plan, long seconds) {}

    /** What hidden collections of reshardings are called, before the UUID of the collection they will replace. */
    private static final String HIDDEN = "system.resharding.";

    /** Whether a collection is a copy that has not taken its place: nobody but its resharding has to do with it. */
    public static boolean isCopy(Namespace namespace) {
        return namespace.collection().startsWith(HIDDEN);
    }

    /** What a collection is copied for. Moving and unsharding leave one that is never split, which clients see as not sharded. */
    public enum Purpose {
        RESHARD("reshardCollection"),
        /** Keeps the previous layout up to date, and switches back to it on request. */
        REVERT("revertReshardCollection"),
        MOVE("moveCollection"),
        UNSHARD("unshardCollection");

        private final String word;

        Purpose(String word) {
            this.word = word;
        }

        /** The command, and the {@code provenance} that clients are shown. */
        public String word() {
            return word;
        }

        static Purpose of(String word) {
            return Stream.of(values())
                    .filter(purpose -> purpose.word.equals(word))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /**
     * A chunk to begin with.
     *
     * @param min lower end, all fields of the new key
     * @param max upper end
     */
    public record Part(BsonDocument min, BsonDocument max, ShardId shard) {}

    public ReshardPlan {
        parts = List.copyOf(parts);
        zones = List.copyOf(zones);
    }

    /** What a client has asked for, about. */
    public BsonDocument command() {
        BsonDocument command = new BsonDocument(purpose.word, new BsonString(namespace.toString()));
        return splittable()
                ? command.append("key", key.pattern())
                : command.append(
                        "toShard", new BsonString(parts.getFirst().shard.name()));
    }

    /**
     * How a row of {@code $currentOp} about it begins.
     *
     * @param service whose part of it the row is about
     */
    public BsonDocument shown(String service, long nowMillis) {
        return new BsonDocument("desc", new BsonString((isRevert() ? "Reverse" : "") + service + " " + id))
                .append("op", new BsonString("command"))
                .append("ns", new BsonString(namespace.toString()))
                .append("originatingCommand", command())
                .append("provenance", new BsonString(purpose.word))
                .append("totalOperationTimeElapsedSecs", new BsonInt64(Math.max(0, nowMillis - wallMillis) / 1_000));
    }

    /** Whether the collection will be one whose chunks are split and balanced. */
    public boolean splittable() {
        return purpose == Purpose.RESHARD || isRevert();
    }

    public boolean isRevert() {
        return purpose == Purpose.REVERT;
    }

    public ReshardPlan withReversal(Reversal next) {
        return new ReshardPlan(
                id,
                namespace,
                uuid,
                generation,
                key,
                newUuid,
                newGeneration,
                parts,
                zones,
                simpleCollation,
                wallMillis,
                purpose,
                unique,
                Optional.of(next));
    }

    ReshardPlan withLayout(List<Part> chunks, List<BsonDocument> zoneRanges) {
        return new ReshardPlan(
                id,
                namespace,
                uuid,
                generation,
                key,
                newUuid,
                newGeneration,
                chunks,
                zoneRanges,
                simpleCollation,
                wallMillis,
                purpose,
                unique,
                reversal);
    }

    /** Where the documents are gathered, seen by nobody. */
    public Namespace hidden() {
        return new Namespace(namespace.database(), HIDDEN + uuid);
    }

    /** The version of a chunk: all of a new generation begin with the same major. */
    public static long version(int number) {
        return (1L << 32) + number;
    }

    /** The placement it will make. */
    public RoutingTable table() {
        List<Chunk> chunks = new ArrayList<>();
        for (Part part : parts) {
            KeyRange range =
                    new KeyRange(key.bounds().encode(part.min), key.bounds().encode(part.max));
            chunks.add(new Chunk(range, part.shard, version(chunks.size())));
        }
        return RoutingTable.of(
                new RoutingTable.Head(namespace, newUuid, key, unique, splittable(), newGeneration), chunks);
    }

    /** Shards that get chunks, each once. */
    public List<ShardId> recipients() {
        return parts.stream().map(Part::shard).distinct().sorted().toList();
    }

    public BsonDocument toBson() {
        BsonArray all = new BsonArray();
        for (Part part : parts) {
            all.add(new BsonDocument("min", part.min)
                    .append("max", part.max)
                    .append("shard", new BsonString(part.shard.name())));
        }
        BsonDocument stored = new BsonDocument("_id", new BsonBinary(id))
                .append("ns", new BsonString(namespace.toString()))
                .append("uuid", new BsonBinary(uuid))
                .append("generation", bson(generation))
                .append("key", key.toBson())
                .append("newUuid", new BsonBinary(newUuid))
                .append("newGeneration", bson(newGeneration))
                .append("parts", all)
                .append("zones", new BsonArray(zones))
                .append("simpleCollation", BsonBoolean.valueOf(simpleCollation))
                .append("at", new BsonDateTime(wallMillis))
                .append("provenance", new BsonString(purpose.word()))
                .append("unique", BsonBoolean.valueOf(unique));
        reversal.ifPresent(
                back -> stored.append("reversal", back.plan.toBson().append("seconds", new BsonInt64(back.seconds))));
        return stored;
    }

    public static ReshardPlan of(BsonDocument stored) {
        List<Part> parts = new ArrayList<>();
        for (BsonValue part : stored.getArray("parts")) {
            BsonDocument each = part.asDocument();
            parts.add(new Part(
                    each.getDocument("min"),
                    each.getDocument("max"),
                    new ShardId(each.getString("shard").getValue())));
        }
        return new ReshardPlan(
                stored.getBinary("_id").asUuid(),
                Namespace.parse(stored.getString("ns").getValue()),
                stored.getBinary("uuid").asUuid(),
                generation(stored.getDocument("generation")),
                ShardKey.of(stored.getDocument("key")),
                stored.getBinary("newUuid").asUuid(),
                generation(stored.getDocument("newGeneration")),
                parts,
                stored.getArray("zones").stream().map(BsonValue::asDocument).toList(),
                stored.getBoolean("simpleCollation").getValue(),
                stored.getDateTime("at").getValue(),
                Purpose.of(stored.getString("provenance").getValue()),
                stored.getBoolean("unique", BsonBoolean.FALSE).getValue(),
                Optional.ofNullable(stored.getDocument("reversal", null))
                        .map(back ->
                                new Reversal(of(back), back.getInt64("seconds").getValue())));
    }

    private static BsonDocument bson(Generation generation) {
        return new BsonDocument("epoch", new BsonObjectId(generation.epoch()))
                .append("timestamp", generation.timestamp());
    }

    private static Generation generation(BsonDocument stored) {
        return new Generation(stored.getObjectId("epoch").getValue(), stored.getTimestamp("timestamp"));
    }
}
