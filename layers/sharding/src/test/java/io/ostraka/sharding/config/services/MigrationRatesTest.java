package io.ostraka.sharding.config.services;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class MigrationRatesTest {
    private static final long SECOND = 1_000_000_000;
    private final MigrationRates rates = new MigrationRates();

    private void add(String donor, long bytes, long start, long end) {
        rates.add(new MigrationRates.Migration(
                new Namespace("d", "c"), new ShardId(donor), bytes, start * SECOND, end * SECOND));
    }

    private BsonDocument progressAt(long second) {
        return rates.progress(migration -> migration.donor().name().equals("a"), 6_000, second * SECOND);
    }

    @Test
    void addsConcurrentMigrationsAndIgnoresThoseBeforeABreak() {
        add("a", 1, 0, 1);
        add("a", 1_000, 500, 510);
        add("b", 1_000, 500, 510);
        add("a", 1_000, 500, 510);
        assertThat(progressAt(510).getInt64("bytesPerSecond").getValue()).isEqualTo(200);
        assertThat(progressAt(510).getInt64("estimatedSecondsRemaining").getValue())
                .isEqualTo(30);
        assertThat(progressAt(520).getInt64("bytesPerSecond").getValue()).isEqualTo(100);
    }

    @Test
    void reportsNoRateBeforeTheFirstMigrationOrLongAfterTheLast() {
        assertThat(progressAt(0)).containsOnlyKeys("approxBytesRemaining");
        add("a", 1_000, 0, 10);
        assertThat(progressAt(100)).containsOnlyKeys("approxBytesRemaining");
    }
}
