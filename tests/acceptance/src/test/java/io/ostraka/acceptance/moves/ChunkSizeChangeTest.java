package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedCluster.class)
class ChunkSizeChangeTest {
    @Test
    void aChunkSplitsAfterItsSizeLimitIsLowered(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{shardCollection: 'lowered.c', key: {_id: 1}}");
        for (int megabytes : List.of(64, 1)) {
            assertThat(admin.chunks("lowered.c")).hasSize(1);
            admin.run(new Document("configureCollectionBalancing", "lowered.c").append("chunkSize", megabytes));
            shared.client()
                    .getDatabase("lowered")
                    .getCollection("c")
                    .insertMany(Stream.generate(() -> new Document("text", "x".repeat(50_000)))
                            .limit(40)
                            .toList());
        }
        Awaiting.await(() -> admin.chunks("lowered.c").size() > 1);
        shared.client().getDatabase("lowered").drop();
    }
}
