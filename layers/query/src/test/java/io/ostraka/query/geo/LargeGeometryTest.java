package io.ostraka.query.geo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.time.Cancellation;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LargeGeometryTest {
    /** Returns the vertices of a zigzag whose edges are long and close together. */
    private static String zigzag(int edges, boolean transposed) {
        return IntStream.rangeClosed(0, edges)
                .mapToObj(i -> {
                    double along = 2 + 6.0 * i / edges;
                    double across = i % 2 == 0 ? 1 : 9;
                    return (transposed ? List.of(across, along) : List.of(along, across)).toString();
                })
                .collect(Collectors.joining(", "));
    }

    private static Geometry geometry(String type, String coordinates) {
        try {
            return GeometryParser.parse(
                    BsonDocument.parse("{type: '" + type + "', coordinates: [" + coordinates + "]}"));
        } catch (GeometryParser.NoGeometry e) {
            throw new AssertionError(e);
        }
    }

    private static MemoryAccount request() {
        return new MemoryAccount(new MemoryPool(1 << 28), Ceiling.CLIENT);
    }

    @Test
    @Tag("long")
    void aLineCrossesAPolygonMillionsOfTimes() {
        try (MemoryAccount request = request()) {
            Geometry comb =
                    request.call(() -> geometry("Polygon", "[[2, 0], " + zigzag(4200, false) + ", [8, 0], [2, 0]]"));
            assertThat(comb.intersects(geometry("LineString", zigzag(10_000, true))))
                    .isTrue();
        }
    }

    @Test
    void linesCrossOnEitherSideOfAPieceBoundary() {
        Geometry line = geometry(
                "LineString",
                IntStream.rangeClosed(0, 2049)
                        .mapToObj(i -> "[" + i / 100.0 + ", 0]")
                        .collect(Collectors.joining(", ")));
        for (int edge : new int[] {0, 1023, 1024, 2048, 2049}) {
            double x = (edge + 0.5) / 100;
            Geometry other = geometry("LineString", "[" + x + ", -1], [" + x + ", 1]");
            assertThat(line.intersects(other)).isEqualTo(other.intersects(line)).isEqualTo(edge < 2049);
        }
    }

    @Test
    void aRequestEndsWhileItsPolygonCallRuns() {
        AtomicBoolean started = new AtomicBoolean();
        CompletableFuture<Boolean> result =
                new CompletableFuture<Boolean>().completeOnTimeout(true, 1, TimeUnit.MINUTES);
        try (MemoryAccount request = request()) {
            Runnable check = () -> {
                if (started.get()) {
                    throw new CancellationException();
                }
            };
            assertThatThrownBy(() -> request.call(() -> Cancellation.checkedBy(
                            check,
                            () -> PolygonWorkers.test(10_000, 10_000, () -> {
                                started.set(true);
                                return result.join();
                            }))))
                    .isInstanceOf(CancellationException.class);
        } finally {
            result.complete(true);
        }
    }
}
