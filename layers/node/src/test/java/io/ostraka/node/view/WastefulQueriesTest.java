package io.ostraka.node.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.TestMember;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.IndexableQuery;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WastefulQueriesTest {
    @Test
    void aShapeIsFrequentWhileSeveralOperationsRunIt(@TempDir Path directory) {
        try (TestMember fixture = new TestMember(directory)) {
            var _ = fixture.insert(TestMember.USERS, "{a: 1}");
            CollectionEntry collection = fixture.member().snapshots().catalog().get(TestMember.USERS);
            IndexableQuery query = IndexableQuery.of(FindQuery.of(FilterParser.parse(TestMember.document("{a: 1}"))))
                    .orElseThrow();
            WastefulQueries queries = new WastefulQueries();

            IntStream.range(0, 100).forEach(_ -> queries.record(collection, query, 1, Optional.empty(), 20_000, 1));
            assertThat(queries.frequentAfter(Duration.ofSeconds(2)))
                    .as("one join")
                    .isEmpty();

            IntStream.range(2, 7)
                    .forEach(operation -> queries.record(collection, query, operation, Optional.empty(), 20_000, 1));
            assertThat(queries.frequentAfter(Duration.ofSeconds(2))).hasSize(1);
            assertThat(queries.frequentAfter(Duration.ofMinutes(1))).isEmpty();
        }
    }
}
