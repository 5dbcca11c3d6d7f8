package io.ostraka.router.gather;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import io.ostraka.wire.replicaset.ReplicaSetClient.MemberReply;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class ShardCursorTest {
    @Test
    void aDrainedBatchIsReleased() {
        RawDocument reply = RawDocument.of(BsonDocument.parse("""
            {cursor: {firstBatch: [{_id: 1}, {padding: 'PAD'}], id: {$numberLong: '7'}, ns: 'd.c',
             postBatchResumeToken: {_data: '82'}}, collation: {locale: 'fr'}}""".replace("PAD", "x".repeat(100_000))));
        // Nothing is fetched, so the cursor needs no client.
        ShardCursor cursor = new ShardCursor(new ShardId("a"), null, new MemberReply("a:1", true, reply));

        assertThat(cursor.poll().find("_id").int32()).isOne();
        assertThat(cursor.bufferedBytes()).isGreaterThan(100_000);
        assertThat(cursor.poll().find("padding").string()).hasSize(100_000);

        assertThat(cursor.bufferedBytes()).isZero();
        assertThat(cursor.mustFetch()).isTrue();
        assertIsCopyOf(cursor.resumeToken().orElseThrow(), "{_data: '82'}");
        assertIsCopyOf(cursor.reportedCollation().orElseThrow(), "{locale: 'fr'}");
    }

    /** A slice of the reply would keep all of its bytes alive. */
    private static void assertIsCopyOf(RawDocument kept, String json) {
        assertThat(kept.toBson()).isEqualTo(BsonDocument.parse(json));
        assertThat(kept.array()).hasSize(kept.size());
    }
}
