package io.ostraka.node.command.index;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.command.admin.Health;
import io.ostraka.command.diagnosis.ProcessPlace;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.ManualClock;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.RunContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MissingIndexesTest {
    private final ManualClock clock = new ManualClock();
    private final AtomicLong operations = new AtomicLong();
    private final AtomicInteger trials = new AtomicInteger();
    private TestMember fixture;
    private MissingIndexes advice;

    @BeforeEach
    void start(@TempDir Path directory) {
        fixture = new TestMember(directory);
        var _ = fixture.insert(
                USERS,
                IntStream.range(0, 5_000)
                        .mapToObj(i -> "{a: " + i + ", b: " + i + "}")
                        .toArray(String[]::new));
        advice = new MissingIndexes(
                fixture.member().snapshots(),
                interruption -> {
                    trials.incrementAndGet();
                    clock.advance(Duration.ofSeconds(1));
                    return fixture.member().context(interruption);
                },
                new ProcessPlace("host", false, Optional::empty, () -> true));
    }

    @AfterEach
    void stop() {
        fixture.close();
    }

    private void find(String filter) {
        RunContext context = fixture.member().context(new RunContext.Interruption() {
            @Override
            public void check() {}

            @Override
            public OptionalLong clientOperation() {
                return OptionalLong.of(operations.incrementAndGet());
            }

            @Override
            public Optional<String> shapeHash() {
                return Optional.of(filter);
            }
        });
        try (Snapshot snapshot = fixture.member().snapshot();
                Execution execution = Selection.of(
                                FindQuery.of(FilterParser.parse(TestMember.document(filter))), context)
                        .open(snapshot, snapshot.catalog().get(USERS))) {
            assertThat(execution.count()).isOne();
        }
    }

    private void update(int times) {
        for (int i = 0; i < times; i++) {
            advice.update(fixture.member().internal("test", Deadline.never(clock)));
        }
    }

    @Test
    void trialsTakeATwentiethOfTheTimeAndCanBeTurnedOff() {
        for (int i = 0; i < 20; i++) {
            find("{a: 1}");
            find("{b: 1}");
        }
        advice.setEnabled(false);
        update(1);
        assertThat(trials).hasValue(0);

        advice.setEnabled(true);
        update(10);
        assertThat(trials).hasValue(1);
        update(1);
        assertThat(advice.causes()).hasSize(2);
    }

    @Test
    void adviceNamesOnlyTheWastefulShapesAndOutlastsThemByTenMinutes() {
        for (int i = 0; i < 20; i++) {
            find("{a: 1}");
        }
        update(1);
        int perMinute = (int) Duration.ofMinutes(1).dividedBy(MissingIndexes.INTERVAL);

        update(9 * perMinute);
        assertThat(advice.causes())
                .map(cause -> cause.subject().get(Health.Cause.SHAPES))
                .containsExactly(BsonArray.parse("['{a: 1}']"));

        update(3 * perMinute);
        assertThat(advice.causes()).isEmpty();
    }
}
