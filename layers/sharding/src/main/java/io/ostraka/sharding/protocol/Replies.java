package io.ostraka.sharding.protocol;

import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The replies to internal requests. */
@NullMarked
public final class Replies {
    private Replies() {}

    static List<String> strings(BsonArray array) {
        return array.stream().map(value -> value.asString().getValue()).toList();
    }

    static BsonArray array(List<String> strings) {
        return new BsonArray(strings.stream().map(BsonString::new).toList());
    }

    /** Shard key values at which a chunk can be split. */
    public record SplitPointsReply(List<BsonDocument> points) {
        public static SplitPointsReply parse(BsonDocument reply) {
            return new SplitPointsReply(
                    reply.getArray("points").stream().map(BsonValue::asDocument).toList());
        }

        public BsonDocument toBson() {
            return new BsonDocument("points", new BsonArray(points));
        }
    }

    /** Whether a DDL operation is running on a collection. */
    public record IsChangingReply(boolean changing) {
        public static IsChangingReply parse(BsonDocument reply) {
            return new IsChangingReply(reply.getBoolean("changing").getValue());
        }

        public BsonDocument toBson() {
            return new BsonDocument("changing", BsonBoolean.valueOf(changing));
        }
    }

    /** Whether a resharding is still in progress. */
    public record ReshardingIsOpenReply(boolean open) {
        public static ReshardingIsOpenReply parse(BsonDocument reply) {
            return new ReshardingIsOpenReply(reply.getBoolean("open").getValue());
        }

        public BsonDocument toBson() {
            return new BsonDocument("open", BsonBoolean.valueOf(open));
        }
    }

    /** A donor's document count and a sample of its new shard key values. */
    public record ReshardSampleReply(long documents, List<BsonDocument> keys) {
        public static ReshardSampleReply parse(BsonDocument reply) {
            return new ReshardSampleReply(
                    reply.getInt64("documents").getValue(),
                    reply.getArray("keys").stream().map(BsonValue::asDocument).toList());
        }

        public BsonDocument toBson() {
            return new BsonDocument("documents", new BsonInt64(documents)).append("keys", new BsonArray(keys));
        }
    }

    /** The user databases that a joining shard already has. */
    public record JoinReply(List<String> databases) {
        public static JoinReply parse(BsonDocument reply) {
            return new JoinReply(strings(reply.getArray("databases")));
        }

        public BsonDocument toBson() {
            return new BsonDocument("databases", array(databases));
        }
    }
}
