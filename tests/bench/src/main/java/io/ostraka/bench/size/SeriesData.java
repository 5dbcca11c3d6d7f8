package io.ostraka.bench.size;

import io.ostraka.core.bson.RawDocument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * The measurements of one time series, with the time in {@code t} and the metadata {@code m: {host, region}}.
 *
 * @param metrics the numeric fields that dashboards show
 * @param category a field with few values
 */
@NullMarked
record SeriesData(
        String name, String granularity, List<String> metrics, String category, List<RawBsonDocument> documents) {
    private static final long START = 1_767_225_600_000L;

    static SeriesData counters(String name, int count, int hosts) {
        Random random = new Random(1);
        long[][] totals = new long[hosts][2];
        return new SeriesData(name, "seconds", List.of("bytes", "packets", "load"), "state", generate(count, i -> {
            long[] own = totals[i % hosts];
            own[0] += random.nextInt(50_000);
            own[1] += random.nextInt(100);
            return measurement(START + i / hosts * 10_000L, i % hosts)
                    .append("bytes", new BsonInt64(own[0]))
                    .append("packets", new BsonInt64(own[1]))
                    .append("load", new BsonInt32(40 + random.nextInt(20)))
                    .append("state", new BsonString(random.nextInt(500) == 0 ? "degraded" : "up"));
        }));
    }

    static SeriesData sensors(int count, int hosts) {
        Random random = new Random(2);
        double[] drift = new double[hosts];
        return new SeriesData(
                "sensors", "seconds", List.of("temperature", "humidity", "vibration"), "battery", generate(count, i -> {
                    drift[i % hosts] += random.nextGaussian() / 20;
                    return measurement(START + i / hosts * 5_000L + random.nextInt(500), i % hosts)
                            .append(
                                    "temperature",
                                    new BsonDouble(
                                            Math.rint(2_000 + 100 * drift[i % hosts] + 10 * random.nextGaussian())
                                                    / 100))
                            .append("humidity", new BsonDouble(Math.rint(500 + 20 * random.nextGaussian()) / 10))
                            .append("vibration", new BsonDouble(random.nextGaussian()))
                            .append("battery", new BsonInt32(100 - (int) (20L * i / count)));
                }));
    }

    /** One request in twenty arrives up to ten minutes late. */
    static SeriesData requests(int count, int hosts) {
        Random random = new Random(3);
        return new SeriesData(
                "requests",
                "seconds",
                List.of("millis", "size"),
                "path",
                generate(
                        count,
                        i -> measurement(
                                        START + i * 20L - random.nextInt(random.nextInt(20) == 0 ? 600_000 : 20),
                                        random.nextInt(hosts))
                                .append("path", new BsonString("/api/items/" + (int) (4 * random.nextExponential())))
                                .append("status", new BsonInt32(random.nextInt(50) == 0 ? 500 : 200))
                                .append("millis", new BsonInt32((int) (40 * random.nextExponential())))
                                .append("size", new BsonInt32(200 + random.nextInt(8_000)))));
    }

    static SeriesData flights(Path directory, int count) throws IOException {
        return new SeriesData(
                "flights",
                "hours",
                List.of("dep_delay", "arr_delay", "distance"),
                "dest",
                read(directory.resolve("flights.csv"), "carrier", count));
    }

    static SeriesData weather(Path directory, int count) throws IOException {
        return new SeriesData(
                "weather",
                "hours",
                List.of("temp", "humid", "wind_speed"),
                "wind_dir",
                read(directory.resolve("weather.csv"), "origin", count));
    }

    /** Reads a table of nycflights13, which has no quoted values. */
    private static List<RawBsonDocument> read(Path file, String hostColumn, int count) throws IOException {
        List<String> lines = Files.readAllLines(file);
        List<String> names = List.of(lines.getFirst().split(",", -1));
        Pattern number = Pattern.compile("-?[0-9.]+(e[-+]?[0-9]+)?");
        return generate(Math.min(count, lines.size() - 1), line -> {
            String[] cells = lines.get(line + 1).split(",", -1);
            BsonDocument row = measurement(
                    Instant.parse(cells[names.indexOf("time_hour")]).toEpochMilli(),
                    cells[names.indexOf(hostColumn)],
                    cells[names.indexOf("origin")]);
            for (int i = 0; i < cells.length; i++) {
                if (!cells[i].isEmpty()
                        && !cells[i].equals("NA")
                        && !List.of("time_hour", "origin", hostColumn).contains(names.get(i))) {
                    row.put(
                            names.get(i),
                            number.matcher(cells[i]).matches()
                                    ? new BsonDouble(Double.parseDouble(cells[i]))
                                    : new BsonString(cells[i]));
                }
            }
            return row;
        });
    }

    private static BsonDocument measurement(long time, int host) {
        return measurement(time, "host-" + host, "region-" + host % 8);
    }

    private static BsonDocument measurement(long time, String host, String region) {
        return new BsonDocument("_id", new BsonObjectId())
                .append("t", new BsonDateTime(time))
                .append("m", new BsonDocument("host", new BsonString(host)).append("region", new BsonString(region)));
    }

    private static List<RawBsonDocument> generate(int count, IntFunction<BsonDocument> row) {
        return IntStream.range(0, count)
                .mapToObj(i -> new RawBsonDocument(RawDocument.of(row.apply(i)).toByteArray()))
                .toList();
    }
}
