package io.ostraka.query.execute;

import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.TestRun;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.Planner;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Query operators that cannot spill fail when the budget is exhausted, and always release their memory. */
class ExecutionMemoryTest {
    private static void assertCharged(Consumer<RunContext> work) {
        MemoryPool large = new MemoryPool(64 << 20);
        work.accept(TestRun.within(large));
        assertThat(large.reserved(MemoryUse.OPERATORS)).isZero();
        MemoryPool small = new MemoryPool(512 << 10);
        assertThatThrownBy(() -> work.accept(TestRun.within(small)))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.number()).isEqualTo(146));
        assertThat(small.reserved(MemoryUse.OPERATORS)).isZero();
    }

    @Test
    void deduplicationAgreesWithASetAndIsCharged() {
        assertCharged(context -> {
            Set<Long> expected = new HashSet<>();
            try (SeenRecords seen = new SeenRecords(context)) {
                new Random(1)
                        .longs(30_000, 1, 600_000)
                        .forEach(number ->
                                assertThat(seen.add(RecordId.of(number))).isEqualTo(expected.add(number)));
            }
        });
    }

    @Test
    void theSlotsOfRowsThatUnwindHoldsAreCharged() {
        List<RawDocument> stages = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            stages.add(doc("{$set: {u: ['$z', '$z']}}"));
            stages.add(doc("{$unwind: '$u'}"));
        }
        RawBuilder projection = new RawBuilder().openDocument("$project");
        IntStream.range(0, 20_000).forEach(i -> projection.put("f" + i, 1));
        stages.add(doc("{$limit: 1}"));
        stages.add(projection.close().build());
        Pipeline pipeline = Pipeline.parse(stages);
        assertCharged(context -> {
            try (DocumentStream result = pipeline.open(DocumentStream.of(List.of(doc("{z: 0}"))), context)) {
                assertThat(result.next()).isNotNull();
            }
        });
    }

    @Test
    void distinctIsCharged() {
        assertCharged(context -> {
            try (DistinctValues values = new DistinctValues(FieldPath.of("a"), context)) {
                IntStream.range(0, 5000).forEach(i -> values.add(doc("{a: " + i + "}")));
                assertThat(values.reply().get("values").asArray()).hasSize(5000);
            }
        });
    }

    @Test
    void distanceSortIsCharged() {
        MemorySource source = new MemorySource(
                IntStream.range(0, 6000)
                        .mapToObj(id -> doc("{_id: " + id + ", p: [1, 1]}"))
                        .toList(),
                List.of(IndexDefinition.parse(doc("{key: {p: '2d'}, name: 'p'}"))));
        FindQuery query = FindQuery.of(FilterParser.parse(doc("{p: {$near: [1, 1]}}")));
        assertCharged(context -> {
            try (Execution execution = Execution.open(
                    Planner.plan(query, source.indexes(), Optional.empty(), context.limits()), source, context)) {
                assertThat(execution.count()).isEqualTo(6000);
            }
        });
    }
}
