package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.WireClient.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends queries that the planner could multiply in size or in work, to servers with a 512 MB heap. */
@Tag("long")
@Timeout(120)
class AmplifiedPlanTest extends SmallServersFixture {
    private static final int MAX_TIME_MS_EXPIRED = 50;
    private static final String NAME = "x".repeat(200_000);

    @BeforeAll
    void createCollection() throws IOException {
        for (String setup : List.of(
                "{createIndexes: 'plans', indexes: [{key: {a: 1}, name: 'a'}, {key: {b: 1}, name: 'b'}]}",
                "{insert: 'plans', documents: [{a: -1, b: 1}, {a: 1, b: 1, " + NAME + ": ["
                        + join(5_000, Integer::toString) + "]}]}")) {
            assertThat(code(send(setup))).isZero();
        }
    }

    @Test
    void allDoesNotRepeatALongPath() throws IOException {
        String either = "{$match: {$or: [{a: 1}, {b: 1}], ";
        assertResults(0, either + NAME + ": {$all: [" + "-1,".repeat(5_000) + "]}}}");
        assertResults(1, either + "a: {$all: [" + "-1,".repeat(10_000) + "]}}}");
    }

    @Test
    void conditionsAreNotRenamedToALongPath() throws IOException {
        assertResults(
                1,
                "{$project: {a: '$" + NAME + "'}}, {$match: {$or: [" + join(5_000, i -> "{'a." + i + "': 1}") + "]}}");
    }

    @Test
    void manyNegationsBoundAnIndex() throws IOException {
        assertResults(1, "{$match: {$nor: [" + join(80_000, i -> "{a: " + i + "}") + "]}}");
    }

    @Test
    void movingManyConditionsCanTimeOut() throws IOException {
        String stages =
                "{$set: {'z.y': 1}},".repeat(900) + "{$match: {" + join(60_000, i -> "'z.f" + i + "': 1") + "}}";
        assertThat(code(send("{aggregate: 'plans', cursor: {}, maxTimeMS: 1000, pipeline: [" + stages + "]}")))
                .isEqualTo(MAX_TIME_MS_EXPIRED);
    }

    private void assertResults(int count, String stages) throws IOException {
        RawDocument reply = send("{aggregate: 'plans', cursor: {}, pipeline: [" + stages + "]}");
        assertThat(code(reply)).as("%s", reply.get("errmsg")).isZero();
        assertThat(reply.toBson().getDocument("cursor").getArray("firstBatch").size())
                .isEqualTo(count);
    }
}
