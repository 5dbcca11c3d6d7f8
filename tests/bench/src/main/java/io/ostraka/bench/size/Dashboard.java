package io.ostraka.bench.size;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Draws a dashboard's queries from a seed. Their results do not depend on the order of ties. */
@NullMarked
final class Dashboard {
    private static final String PANELS = """
one host's graph | {$match: {'m.host': HOST, WINDOW}}, {$group: {_id: BIN, v: {OP: '$METRIC'}}}, {$sort: {_id: 1}}
one series' points | {$match: {m: SERIES, WINDOW}}, {$project: {_id: 0, t: 1, METRIC: 1}}, {$sort: {t: 1, METRIC: 1}}
a region's hosts | {$match: {'m.region': REGION, WINDOW}}, {$group: {_id: {h: '$m.host', t: BIN}, v: {OP: '$METRIC'}}}, {$sort: {_id: 1}}
overall graph | {$match: {WINDOW}}, {$group: {_id: BIN, v: {OP: '$METRIC'}, n: {$sum: 1}}}, {$sort: {_id: 1}}
totals by host | {$group: {_id: '$m.host', v: {OP: '$METRIC'}}}, {$sort: {_id: 1}}
by category | {$match: {WINDOW}}, {$group: {_id: '$CATEGORY', v: {OP: '$METRIC'}, n: {$sum: 1}}}, {$sort: {_id: 1}}
above a threshold | {$match: {METRIC: {$gt: HIGH}}}, {$count: 'n'}
computed share | {$match: {WINDOW}}, {$group: {_id: '$m.region', v: {$avg: {$cond: [{$gt: ['$METRIC', HIGH]}, 1, 0]}}}}, {$sort: {_id: 1}}
ten highest | {$match: {WINDOW}}, {$sort: {METRIC: -1}}, {$limit: 10}, {$project: {_id: 0, METRIC: 1}}
newest points | {$match: {'m.host': HOST}}, {$sort: {t: -1}}, {$limit: 20}, {$project: {_id: 0, t: 1}}
latest of each host | {$sort: {'m.host': 1, t: -1}}, {$group: {_id: '$m.host', t: {$first: '$t'}, v: {$first: '$METRIC'}}}, {$project: {t: 1}}, {$sort: {_id: 1}}
latest of each series | {$sort: {m: -1, t: -1}}, {$group: {_id: '$m', t: {$first: '$t'}, v: {$first: '$METRIC'}}}, {$project: {t: 1}}, {$sort: {_id: 1}}
""";

    record Panel(String name, List<BsonDocument> pipeline) {}

    private Dashboard() {}

    static List<Panel> draw(SeriesData data, Random random) {
        return PANELS.lines()
                .map(line -> {
                    String stages = line.substring(line.indexOf('|') + 1);
                    for (Map.Entry<String, String> parameter :
                            parameters(data, random).entrySet()) {
                        stages = stages.replace(parameter.getKey(), parameter.getValue());
                    }
                    return new Panel(
                            line.substring(0, line.indexOf('|')),
                            BsonArray.parse("[" + stages + "]").stream()
                                    .map(BsonValue::asDocument)
                                    .toList());
                })
                .toList();
    }

    private static Map<String, String> parameters(SeriesData data, Random random) {
        List<RawBsonDocument> sample =
                Stream.generate(() -> pick(data.documents(), random)).limit(100).toList();
        long[] times = sample.stream()
                .mapToLong(row -> row.getDateTime("t").getValue())
                .sorted()
                .toArray();
        int width = pick(List.of(10, 25, 50, 90), random);
        int first = random.nextInt(times.length - width);
        String metric = pick(data.metrics(), random);
        BsonDocument series = sample.getFirst().getDocument("m");
        String bin = pick(
                data.granularity().equals("hours")
                        ? List.of("'day'", "'week'")
                        : List.of("'minute'", "'minute', binSize: 5", "'hour'"),
                random);
        return Map.of(
                "HOST",
                "'" + series.getString("host").getValue() + "'",
                "REGION",
                "'" + series.getString("region").getValue() + "'",
                "SERIES",
                series.toJson(),
                "WINDOW",
                "t: {$gte: {$date: " + times[first] + "}, $lt: {$date: " + times[first + width] + "}}",
                "BIN",
                "{$dateTrunc: {date: '$t', unit: " + bin + "}}",
                "OP",
                pick(List.of("$avg", "$max", "$min", "$sum"), random),
                "METRIC",
                metric,
                "CATEGORY",
                data.category(),
                "HIGH",
                Double.toString(sample.stream()
                        .mapToDouble(
                                row -> row.getNumber(metric, new BsonInt32(0)).doubleValue())
                        .sorted()
                        .toArray()[95]));
    }

    private static <T> T pick(List<T> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Compares results, allowing for sums that were added in another order. */
    static boolean agree(BsonValue one, BsonValue other) {
        if (one.isNumber() && other.isNumber()) {
            double expected = other.asNumber().doubleValue();
            return Math.abs(one.asNumber().doubleValue() - expected) <= 1e-9 * Math.max(1, Math.abs(expected));
        }
        if (one instanceof BsonArray left && other instanceof BsonArray right) {
            return left.size() == right.size()
                    && IntStream.range(0, left.size()).allMatch(i -> agree(left.get(i), right.get(i)));
        }
        if (one instanceof BsonDocument left && other instanceof BsonDocument right) {
            return left.keySet().equals(right.keySet())
                    && left.entrySet().stream()
                            .allMatch(field -> agree(field.getValue(), right.get(field.getKey(), BsonNull.VALUE)));
        }
        return one.equals(other);
    }
}
