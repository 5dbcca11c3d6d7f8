package io.ostraka.command.sampling;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;

class SampleWindowTest {
    private final SampleWindow window =
            new SampleWindow(new AnalyzerSettings.Entry("db.c", new BsonBinary(new UUID(0, 1)), true, 50, 0), 1);

    @Test
    void samplesAPeriodicWorkloadUniformlyAtTheConfiguredRate() {
        long counts = 0;
        for (int second = 0; second < 100; second++) {
            for (int i = 0; i < 1_000; i++) {
                window.offer(i < 200 ? "count" : "find", () -> RawDocument.EMPTY);
            }
            SampleBatch batch = window.drain(0);
            assertThat(batch.seen()).isEqualTo(1_000);
            assertThat(batch.samples()).hasSize(50);
            counts += batch.samples().stream()
                    .filter(sample -> new BsonString("count").equals(sample.get("cmdName")))
                    .count();
        }
        assertThat(counts).isBetween(900L, 1_100L);
    }

    @Test
    void largeQueriesKeepTheirShare() {
        RawDocument large = new RawBuilder().put("u", "x".repeat(60_000)).build();
        double percent = 0;
        for (int second = 0; second < 100; second++) {
            IntStream.range(0, 200).forEach(i -> window.offer("update", () -> i % 5 == 0 ? RawDocument.EMPTY : large));
            percent += window.drain(0).samples().stream()
                    .mapToInt(sample -> sample.size() > large.size() ? 1 : 0)
                    .average()
                    .orElseThrow();
        }
        assertThat(percent).isBetween(70.0, 90.0);
    }

    @Test
    void largeQueriesAreBoundedInBytes() {
        RawDocument large = new RawBuilder().put("filter", "x".repeat(100_000)).build();
        IntStream.range(0, 50).forEach(_ -> window.offer("find", () -> large));
        assertThat(window.drain(0).samples()).hasSize(5);
    }
}
