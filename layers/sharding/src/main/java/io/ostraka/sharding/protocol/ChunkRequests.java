package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Commands that measure and split chunks. */
@NullMarked
public final class ChunkRequests {
    private ChunkRequests() {}

    /** Shard to config server: records an automatic split. */
    public record CommitSplitRequest(Namespace namespace, PlacementVersion version, List<BsonDocument> points) {
        public static final String NAME = "_configsvrCommitSplit";

        public static CommitSplitRequest parse(Fields fields) {
            return new CommitSplitRequest(
                    Namespace.parse(fields.ownString()),
                    PlacementVersion.of(fields.requiredDocument("version")),
                    fields.array("points").stream().map(BsonValue::asDocument).toList());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("version", version.toRaw().toBson())
                    .append("points", new BsonArray(points));
        }
    }

    /** Shard to config server: sets the jumbo flag of a chunk. */
    public record MarkJumboRequest(Namespace namespace, BsonDocument min, boolean jumbo) {
        public static final String NAME = "_configsvrMarkJumbo";

        public static MarkJumboRequest parse(Fields fields) {
            return new MarkJumboRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredDocument("min").toBson(),
                    fields.bool("jumbo", true));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("min", min)
                    .append("jumbo", BsonBoolean.valueOf(jumbo));
        }
    }

    /** Shard to config server: proposes to migrate the chunk at the end of the key range. */
    public record MoveTopChunkRequest(Namespace namespace, BsonDocument min, BsonDocument max) {
        public static final String NAME = "_configsvrMoveTopChunk";

        public static MoveTopChunkRequest parse(Fields fields) {
            return new MoveTopChunkRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredDocument("min").toBson(),
                    fields.requiredDocument("max").toBson());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("min", min)
                    .append("max", max);
        }
    }

    /** Config server to shard: reads the owned bytes of each tracked collection. */
    public record DataSizesRequest() {
        public static final String NAME = "_shardsvrDataSizes";

        public static DataSizesRequest parse(Fields fields) {
            return new DataSizesRequest();
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonInt32(1));
        }
    }

    /** Config server to shard: measures each {@code {min, max}} range, or estimates it without a scan. */
    public record ChunkSizesRequest(
            Namespace namespace, List<BsonDocument> ranges, boolean estimate, boolean rangeDeletions) {
        public static final String NAME = "_shardsvrChunkSizes";

        public ChunkSizesRequest(Namespace namespace, List<BsonDocument> ranges) {
            this(namespace, ranges, false);
        }

        public ChunkSizesRequest(Namespace namespace, List<BsonDocument> ranges, boolean estimate) {
            this(namespace, ranges, estimate, false);
        }

        public static ChunkSizesRequest parse(Fields fields) {
            return new ChunkSizesRequest(
                    Namespace.parse(fields.ownString()),
                    fields.array("ranges").stream().map(BsonValue::asDocument).toList(),
                    fields.bool("estimate", false),
                    fields.bool("rangeDeletions", false));
        }

        public BsonDocument toBson() {
            BsonDocument request = new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("ranges", new BsonArray(ranges));
            if (rangeDeletions) {
                request.append("rangeDeletions", BsonBoolean.TRUE);
            }
            return estimate ? request.append("estimate", BsonBoolean.TRUE) : request;
        }
    }

    /** Config server to shard: finds the key that splits off {@code bytes} of a range, or the median for 0. */
    public record SplitPointsRequest(
            Namespace namespace, BsonDocument min, BsonDocument max, long bytes, boolean fromTop) {
        public static final String NAME = "_shardsvrSplitPoints";

        public static SplitPointsRequest parse(Fields fields) {
            fields.value("median");
            return new SplitPointsRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredDocument("min").toBson(),
                    fields.requiredDocument("max").toBson(),
                    fields.wholeNumber("bytes", 0),
                    fields.bool("fromTop", false));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("min", min)
                    .append("max", max);
            return bytes == 0
                    ? command.append("median", BsonBoolean.TRUE)
                    : command.append("bytes", new BsonInt64(bytes)).append("fromTop", BsonBoolean.valueOf(fromTop));
        }

        public static SplitPointsRequest median(Namespace namespace, BsonDocument min, BsonDocument max) {
            return new SplitPointsRequest(namespace, min, max, 0, false);
        }
    }
}
