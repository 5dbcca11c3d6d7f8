package io.ostraka.console;

import io.prometheus.metrics.model.snapshots.Labels;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A line of {@code metrics.tsv}, which maps a path in {@code serverStatus} to a metric. */
@NullMarked
record StatusMetric(String name, List<String> path, double scale, String help) {
    static List<StatusMetric> load() {
        try (InputStream in = Objects.requireNonNull(StatusMetric.class.getResourceAsStream("metrics.tsv"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split("\t", -1))
                    .map(cells -> new StatusMetric(
                            cells[0], List.of(cells[1].split("\\.", -1)), Double.parseDouble(cells[2]), cells[3]))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reports each value that the path selects. */
    void read(BsonDocument status, Labels labels, BiConsumer<Labels, Double> sink) {
        visit(status, 0, labels, sink);
    }

    private void visit(@Nullable BsonValue value, int depth, Labels labels, BiConsumer<Labels, Double> sink) {
        if (depth == path.size()) {
            if (value instanceof BsonNumber number) {
                sink.accept(labels, number.doubleValue() * scale);
            } else if (value instanceof BsonDateTime date) {
                sink.accept(labels, (double) date.getValue() * scale);
            } else if (value instanceof BsonString) {
                sink.accept(labels, 1.0);
            } else if (value instanceof BsonBoolean flag) {
                sink.accept(labels, flag.getValue() ? 1.0 : 0.0);
            }
        } else if (value instanceof BsonDocument document) {
            String step = path.get(depth);
            if (step.startsWith("$")) {
                document.forEach((field, child) -> visit(child, depth + 1, labels.add(step.substring(1), field), sink));
            } else {
                visit(document.get(step), depth + 1, labels, sink);
            }
        }
    }
}
