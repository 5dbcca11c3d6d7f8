package io.ostraka.router.gather;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.ManualClock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.router.routing.Routing;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;

class StaleAttemptsTest {
    private static final Generation GENERATION = new Generation(new ObjectId(new byte[12]), new BsonTimestamp(1, 1));

    private final ManualClock clock = new ManualClock();
    private final StaleAttempts attempts =
            new StaleAttempts(Operation.ofProcess("update", "db", Deadline.never(clock)));

    @Test
    void routingThatStaysStaleFailsWithinSeconds() {
        assertThat(attemptsUntilFailure(1)).isEqualTo(StaleRetry.ATTEMPTS);
        assertThat(Duration.ofNanos(clock.nanos())).isBetween(Duration.ofSeconds(3), Duration.ofSeconds(10));
    }

    @Test
    void eachMigrationRestartsTheCountWithoutAPause() {
        for (int version = 1; version < 10 * StaleRetry.ATTEMPTS; version++) {
            assertThat(attempts.awaitNext(routing(version))).isTrue();
            assertThat(attempts.awaitNext(routing(version))).isTrue();
        }
        assertThat(clock.nanos()).isZero();
    }

    @Test
    void endlessMigrationsFailAfterTheTimeoutUnlessTheOperationAdvances() {
        assertThat(attempts.awaitNext(routing(1))).isTrue();
        clock.advance(Duration.ofMillis(Timeouts.WRITE_RETRIES.millis()));
        for (int version = 2; version < StaleRetry.ATTEMPTS; version++) {
            assertThat(attempts.awaitNext(routing(version))).isTrue();
        }
        assertThat(attempts.awaitNext(routing(StaleRetry.ATTEMPTS))).isFalse();

        attempts.reset();
        assertThat(attemptsUntilFailure(StaleRetry.ATTEMPTS)).isEqualTo(StaleRetry.ATTEMPTS);
    }

    private int attemptsUntilFailure(int version) {
        int count = 1;
        while (attempts.awaitNext(routing(version))) {
            count++;
        }
        return count;
    }

    private static Routing routing(long majorVersion) {
        Namespace namespace = new Namespace("db", "c");
        ShardKey key = ShardKey.parse(BsonDocument.parse("{k: 1}"));
        Chunk chunk = new Chunk(new KeyRange(key.lowest(), key.highest()), new ShardId("s0"), majorVersion << 32);
        RoutingTable.Head head = new RoutingTable.Head(namespace, new UUID(1, 1), key, false, true, GENERATION);
        return new Routing(namespace, Optional.empty(), Optional.of(RoutingTable.of(head, List.of(chunk))));
    }
}
