package io.ostraka.query.index;

import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.ExpansionMeter;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import java.util.Collections;
import java.util.concurrent.CancellationException;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Text, geospatial and wildcard keys and bounds are charged while they grow, not once they are complete. */
@NullMarked
class DerivedKeysMemoryTest {
    private final MemoryAccount request = new MemoryAccount(new MemoryPool(1 << 20), Ceiling.CLIENT);

    @AfterEach
    void close() {
        request.close();
    }

    private static IndexDefinition index(String key) {
        return IndexDefinition.parse(doc("{name: 'i', key: {" + key + "}}"));
    }

    private static DerivedKeys.Parts keys(String key, String value) {
        return DerivedKeys.of(index(key))[0].of(doc("{a: " + value + "}"));
    }

    private static String list(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(", "));
    }

    private static String triangles(int count) {
        return "{type: 'MultiPolygon', coordinates: ["
                + list(count, i -> {
                    String corner = "[" + i * 0.05 + ", 1]";
                    return "[[" + corner + ", [" + (i * 0.05 + 0.02) + ", 1], [" + i * 0.05 + ", 1.02], " + corner
                            + "]]";
                })
                + "]}";
    }

    private void assertRejected(Supplier<?> work) {
        assertThatThrownBy(() -> request.call(work::get))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining("query plan or index keys");
    }

    @Test
    void keysAreCharged() {
        assertRejected(() -> keys("a: 'text'", "'" + list(15_000, Integer::toString) + "'"));
        assertRejected(() -> keys("'$**': 1", "[" + list(30_000, Integer::toString) + "]"));
        assertRejected(() -> keys("a: '2dsphere'", triangles(1000)));
    }

    @Test
    void polygonsAreCharged() {
        assertRejected(() -> FilterParser.parse(
                doc("{a: {$geoWithin: {$geometry: " + triangles(1500) + "}}}").toBson()));
    }

    @Test
    void theCellsOfAllBranchesAreChargedTogether() {
        String branch = "{a: {$geoWithin: {$geometry: " + triangles(50) + "}}}";
        Filter filter = new Filter.Or(
                Collections.nCopies(20, FilterParser.parse(doc(branch).toBson())));
        assertRejected(() ->
                GeoBounds.of(filter, FieldPath.of("a"), index("a: '2dsphere'").method()));
        assertRejected(
                () -> GeoBounds.of(filter, FieldPath.of("a"), index("a: '2d'").method()));
    }

    @Test
    void repeatedWordsAreFreeButInterruptible() {
        String text = "'" + "1 2 ".repeat(15_000) + "'";
        assertThat(request.call(() -> keys("a: 'text'", text)).all()).hasSize(2);
        Runnable killed = () -> {
            throw new CancellationException();
        };
        assertThatThrownBy(() -> Cancellation.checkedBy(killed, () -> keys("a: 'text'", text)))
                .isInstanceOf(CancellationException.class);
    }

    @Test
    void backgroundWorkIsLimitedToo() {
        assertThatThrownBy(() -> new ExpansionMeter().add(MemoryPool.HEAP.capacity()))
                .isInstanceOf(CommandException.class);
    }
}
