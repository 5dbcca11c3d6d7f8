package io.ostraka.acceptance.histories;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** Checks that a snapshot at any time holds exactly what replaying the change stream up to that time produces. */
public record StreamPrefix(UnaryOperator<BsonDocument> database, String collection) {
    /** Compares the states after {@code start} up to now, at every {@code stride}th event time and just before it. */
    public void check(BsonTimestamp start, int stride) {
        Map<BsonValue, BsonDocument> mirror = snapshot(start);
        Map<List<BsonValue>, BsonTimestamp> commitTimes = new HashMap<>();
        BsonTimestamp previous = start;
        int times = 0;
        for (BsonDocument event : events(start)) {
            BsonTimestamp time = event.getTimestamp("clusterTime");
            assertThat(time).isGreaterThanOrEqualTo(previous);
            if (!time.equals(previous) && times++ % stride == 0) {
                assertThat(snapshot(previous)).as("at %s", previous).isEqualTo(mirror);
                assertThat(snapshot(new BsonTimestamp(time.getValue() - 1)))
                        .as("just before %s", event)
                        .isEqualTo(mirror);
            }
            previous = time;
            if (event.containsKey("lsid")) {
                assertThat(commitTimes.computeIfAbsent(List.of(event.get("lsid"), event.get("txnNumber")), _ -> time))
                        .as("the commit time of %s", event)
                        .isEqualTo(time);
            }
            BsonValue id = event.getDocument("documentKey").get("_id");
            assertThat(mirror.containsKey(id))
                    .as("the document exists before %s", event)
                    .isNotEqualTo(event.getString("operationType").getValue().equals("insert"));
            mirror.compute(id, (_, _) -> event.getDocument("fullDocument", null));
        }
        assertThat(times).isPositive();
        assertThat(snapshot(previous)).isEqualTo(mirror);
    }

    /** Reads small batches, and resumes after each, so that streams start inside transactions too. */
    private List<BsonDocument> events(BsonTimestamp start) {
        var _ = database.apply(BsonDocument.parse("{insert: '" + collection + "', documents: [{_id: 'end'}]}"));
        List<BsonDocument> events = new ArrayList<>();
        BsonDocument position = new BsonDocument("startAtOperationTime", new BsonTimestamp(start.getValue() + 1));
        while (true) {
            position.put("fullDocument", new BsonString("required"));
            BsonDocument cursor = database.apply(BsonDocument.parse("{aggregate: '" + collection
                            + "', pipeline: [{$changeStream: " + position.toJson() + "}], cursor: {batchSize: 0}}"))
                    .getDocument("cursor");
            BsonArray batch = new BsonArray();
            for (int attempt = 0; batch.isEmpty(); attempt++) {
                assertThat(attempt).as("attempts after %s", position).isLessThan(60);
                batch = database.apply(new BsonDocument("getMore", cursor.get("id"))
                                .append("collection", new BsonString(collection))
                                .append("batchSize", new BsonInt32(13)))
                        .getDocument("cursor")
                        .getArray("nextBatch");
            }
            var _ = database.apply(new BsonDocument("killCursors", new BsonString(collection))
                    .append("cursors", new BsonArray(List.of(cursor.get("id")))));
            for (BsonValue event : batch) {
                if (event.asDocument().getDocument("documentKey").get("_id").equals(new BsonString("end"))) {
                    return events;
                }
                events.add(event.asDocument());
            }
            position = new BsonDocument("resumeAfter", events.getLast().get("_id"));
        }
    }

    private Map<BsonValue, BsonDocument> snapshot(BsonTimestamp time) {
        BsonDocument find =
                BsonDocument.parse("{find: '" + collection + "', batchSize: 100000, readConcern: {level: 'snapshot'}}");
        find.getDocument("readConcern").put("atClusterTime", time);
        return new HashMap<>(database.apply(find).getDocument("cursor").getArray("firstBatch").stream()
                .map(BsonValue::asDocument)
                .collect(Collectors.toMap(document -> document.get("_id"), document -> document)));
    }
}
