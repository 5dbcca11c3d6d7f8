package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.number;

import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Clock;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Counts jumbo chunks by collection UUID. That scans all chunks, so a result is reused in proportion to its cost. Thread-safe. */
@NullMarked
final class JumboCounts {
    private static final int REUSE_FACTOR = 50;

    private record Result(Map<BsonValue, Long> counts, Deadline expiry) {}

    private volatile Optional<Result> last = Optional.empty();

    Map<BsonValue, Long> get(ClusterProbe probe) {
        return last.filter(result -> !result.expiry().hasPassed())
                .orElseGet(() -> {
                    Clock clock = probe.services.clock();
                    long started = clock.nanos();
                    Map<BsonValue, Long> counts = probe
                            .read(
                                    Document.parse(
                                            "{aggregate: 'chunks', cursor: {}, pipeline: [{$match: {jumbo: true}}, {$sortByCount: '$uuid'}]}"))
                            .stream()
                            .collect(
                                    Collectors.toMap(group -> group.getBinary("_id"), group -> number(group, "count")));
                    Result result = new Result(
                            counts, Deadline.in(clock, 1 + (clock.nanos() - started) * REUSE_FACTOR / 1_000_000));
                    last = Optional.of(result);
                    return result;
                })
                .counts();
    }
}
