package io.ostraka.sharding.reshard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.ManualClock;
import io.ostraka.storage.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedScanTest {
    private static final int DOCUMENTS = 3_000;
    private static final List<ShardId> SHARDS = List.of(new ShardId("a"), new ShardId("b"), new ShardId("c"));

    private final ManualClock clock = new ManualClock();
    private final List<Recipient> recipients =
            SHARDS.stream().map(Recipient::new).toList();
    private SharedScan scan = newScan();
    private int reads;

    private final class Recipient {
        final ShardId shard;
        final List<Integer> received = new ArrayList<>();
        byte[] position = SharedScan.START;
        boolean done;

        Recipient(ShardId shard) {
            this.shard = shard;
        }

        void request(int most) {
            int limit = received.size() + most;
            done = done
                    || scan.fill(shard, position, SharedScanTest.this::read, (at, document) -> {
                        position = at;
                        document.ifPresent(found -> received.add(idOf(found)));
                        return received.size() < limit;
                    });
        }

        void requestRepeatedly() {
            IntStream.range(0, 100).forEach(_ -> request(50));
        }
    }

    private SharedScan newScan() {
        return new SharedScan(SHARDS, document -> ownerOf(idOf(document)), 2_000, 10_000, clock);
    }

    private static int idOf(RawDocument document) {
        return document.toBson().getInt32("_id").getValue();
    }

    /** The first half is scattered, and the second in runs that exceed the window. */
    private static ShardId ownerOf(int id) {
        return SHARDS.get((id < DOCUMENTS / 2 ? id : id / 400) % SHARDS.size());
    }

    private boolean read(byte[] after, SharedScan.Visitor visitor) {
        for (int id = after.length == 0 ? 0 : Keys.getInt(after, 0) + 1; id < DOCUMENTS; id++) {
            reads++;
            if (!visitor.visit(
                    Keys.ofInt(id), Optional.of(RawDocument.of(new BsonDocument("_id", new BsonInt32(id)))))) {
                return false;
            }
        }
        return true;
    }

    private void finish(Random random, boolean faults) {
        for (int request = 0; request < 5_000; request++) {
            Recipient next = recipients.get(random.nextInt(recipients.size()));
            switch (faults ? random.nextInt(30) : -1) {
                case 0 -> scan = newScan();
                case 1 -> clock.pause(SharedScan.SILENCE_MILLIS * 600_000);
                case 2 -> scan.fill(next.shard, next.position, this::read, (_, _) -> random.nextBoolean());
                default -> next.request(1 + random.nextInt(40));
            }
        }
        for (Recipient each : recipients) {
            assertThat(each.done).isTrue();
            assertThat(each.received)
                    .isEqualTo(IntStream.range(0, DOCUMENTS)
                            .filter(id -> ownerOf(id).equals(each.shard))
                            .boxed()
                            .toList());
        }
    }

    @Test
    void readsEachDocumentOnce() {
        finish(new Random(1), false);
        assertThat(reads).isEqualTo(DOCUMENTS);
    }

    @Test
    void waitsForASlowRecipientButNotForASilentOne() {
        recipients.getFirst().requestRepeatedly();
        assertThat(reads).isLessThan(200);
        clock.pause(2 * SharedScan.SILENCE_MILLIS * 1_000_000);
        recipients.getFirst().requestRepeatedly();
        assertThat(recipients.getFirst().done).isTrue();
        finish(new Random(1), false);
        assertThat(reads).isLessThan(2 * DOCUMENTS + 400);
    }

    @Test
    void doesNotWaitForRecipientsThatHaveFinished() {
        SHARDS.stream().skip(1).forEach(scan::remove);
        recipients.getFirst().requestRepeatedly();
        assertThat(recipients.getFirst().done).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void deliversEachDocumentOnceDespiteLostRepliesAndFailovers(int seed) {
        finish(new Random(seed), true);
    }
}
