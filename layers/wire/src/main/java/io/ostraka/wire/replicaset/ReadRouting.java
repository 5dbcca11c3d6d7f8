package io.ostraka.wire.replicaset;

import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** A router's settings for choosing among the members that satisfy a read preference. Thread-safe. */
@NullMarked
public final class ReadRouting {
    /** The tag in which a member of a host has the host's locality. */
    public static final String LOCALITY_TAG = "locality";

    private final HedgedReads hedging = new HedgedReads();
    private volatile long latencyWindowMillis = 15;
    private volatile String locality = "";

    public HedgedReads hedging() {
        return hedging;
    }

    /** Members within this much of the shortest round trip are equally near. */
    public long latencyWindowMillis() {
        return latencyWindowMillis;
    }

    public void setLatencyWindowMillis(long millis) {
        latencyWindowMillis = millis;
    }

    /** Sets the router's own locality, whose members {@code nearest} prefers. Empty for none. */
    public void setLocality(String name) {
        locality = name;
    }

    boolean hasLocality() {
        return !locality.isEmpty();
    }

    boolean isLocal(BsonDocument tags) {
        return tags.get(LOCALITY_TAG) instanceof BsonString tag
                && !tag.getValue().isEmpty()
                && tag.getValue().equals(locality);
    }
}
