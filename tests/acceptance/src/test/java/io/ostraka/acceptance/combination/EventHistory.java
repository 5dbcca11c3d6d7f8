package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;
import static io.ostraka.acceptance.combination.StreamConsumer.tokenOf;

import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The recent events of a collection's unfiltered stream, and the positions from which another stream can repeat them. */
@NullMarked
final class EventHistory {
    /** A stream with these options returns the events after the token. */
    record Start(BsonDocument options, String token) {}

    private static final int RETAINED_EVENTS = 400;

    private final NavigableMap<String, BsonDocument> events = new TreeMap<>();
    private final NavigableSet<String> batchTokens = new TreeSet<>();
    private String end = "";

    void add(BsonDocument event) {
        end = tokenOf(event);
        events.put(end, event);
    }

    /** Records a {@code postBatchResumeToken}. */
    void completeThrough(String token) {
        batchTokens.add(token);
        end = token.compareTo(end) > 0 ? token : end;
    }

    /** Returns the token up to which the history is complete. */
    String end() {
        return end;
    }

    boolean covers(BsonDocument event) {
        return tokenOf(event).compareTo(end) <= 0;
    }

    boolean isInvalidated() {
        return !events.isEmpty()
                && events.lastEntry()
                        .getValue()
                        .getString("operationType")
                        .getValue()
                        .equals("invalidate");
    }

    Collection<BsonDocument> after(String token) {
        return events.tailMap(token, false).values();
    }

    /** Draws the token of an event or a batch, or an event's cluster time. */
    Start drawStart(Random random) {
        List<String> tokens = List.copyOf(events.isEmpty() || random.nextBoolean() ? batchTokens : events.keySet());
        String token = tokens.get(random.nextInt(tokens.size()));
        if (events.containsKey(token) && random.nextInt(3) == 0) {
            BsonValue time = events.get(token).get("clusterTime");
            for (BsonDocument earlier : events.headMap(token, false).reversed().values()) {
                if (!earlier.get("clusterTime").equals(time)) {
                    return new Start(json("{startAtOperationTime: %s}", time), tokenOf(earlier));
                }
            }
        }
        String option = random.nextBoolean() ? "resumeAfter" : "startAfter";
        return new Start(json("{%s: {_data: '%s'}}", option, token), token);
    }

    /** Forgets old events, but none after the token. */
    void trim(String token) {
        while (events.size() > RETAINED_EVENTS && events.firstKey().compareTo(token) <= 0) {
            batchTokens.headSet(events.pollFirstEntry().getKey()).clear();
        }
    }
}
