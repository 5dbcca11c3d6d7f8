package io.ostraka.command.request.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.ChunkCodec;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class RoutingReplyTest {
    private static final Namespace NAME = new Namespace("d", "c");
    private static final UUID ID = new UUID(0, 1);
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final KeyRange ALL = new KeyRange(KEY.lowest(), KEY.highest());

    private static BsonDocument tracked(boolean full, Chunk chunk) {
        return BsonDocument.parse(
                        "{tracked: true, key: {k: 1}, epoch: ObjectId('660000000000000000000000'), timestamp: Timestamp(1, 1), chunkBytes: NumberLong(8), clusterChunkBytes: NumberLong(9), autosplit: true, full: "
                                + full + "}")
                .append("uuid", new BsonBinary(ID))
                .append("chunks", new BsonBinary(ChunkCodec.encode(List.of(chunk))));
    }

    @Test
    void anUntrackedNameHasOnlyItsDatabase() {
        RoutingReply reply = RoutingReply.parse(
                NAME,
                BsonDocument.parse("{database: {primary: 'a', version: {lastMod: 1}}, tracked: false, renaming: true}"),
                Optional.empty());
        assertThat(reply.database())
                .contains(new RoutingReply.Database(new ShardId("a"), BsonDocument.parse("{lastMod: 1}")));
        assertThat(reply.renaming()).isTrue();
        assertThat(reply.tracks(ID)).isFalse();
        assertThat(reply.clusterChunkBytes()).isEmpty();
    }

    @Test
    void aPartialReplyUpdatesThePreviousTable() {
        RoutingReply first =
                RoutingReply.parse(NAME, tracked(true, new Chunk(ALL, new ShardId("a"), 1L << 32)), Optional.empty());
        RoutingReply second =
                RoutingReply.parse(NAME, tracked(false, new Chunk(ALL, new ShardId("b"), 2L << 32)), first.table());
        assertThat(second.tracks(ID)).isTrue();
        assertThat(second.table().orElseThrow().shards()).containsExactly(new ShardId("b"));
        assertThat(second.chunkBytes()).isEqualTo(8);
        assertThat(second.clusterChunkBytes()).hasValue(9);
        assertThat(second.autosplit()).isTrue();
    }
}
