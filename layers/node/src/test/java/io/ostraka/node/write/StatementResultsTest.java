package io.ostraka.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.write.SessionRecord.Run;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StatementResultsTest {
    private static RawDocument result(int n) {
        return new RawBuilder().put("n", n).build();
    }

    @Test
    void theInsertsOfFiftyShardsBecomeOneRun() {
        StatementResults results = new StatementResults();
        for (int shard = 0; shard < 50; shard++) {
            for (int statement = shard; statement < 100_000; statement += 50) {
                results.add(new Run(statement, 1, result(1)));
            }
        }
        assertThat(results.toRuns()).containsExactly(new Run(0, 100_000, result(1)));
    }

    @Test
    void overlappingRunsKeepTheFirstResult() {
        Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            int base = random.nextBoolean() ? 0 : Integer.MAX_VALUE - 38;
            List<Run> runs = Stream.generate(
                            () -> new Run(base + random.nextInt(30), 1 + random.nextInt(10), result(random.nextInt(2))))
                    .limit(8)
                    .toList();
            StatementResults results = new StatementResults();
            results.addAll(runs);
            for (int offset = 0; offset <= 38; offset++) {
                assertThat(SessionRecord.first(runs, base + offset))
                        .isEqualTo(results.find(base + offset))
                        .isEqualTo(SessionRecord.first(results.toRuns(), base + offset));
            }
        }
    }
}
