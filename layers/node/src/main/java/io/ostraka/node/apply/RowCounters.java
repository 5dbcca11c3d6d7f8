package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** How many writes of others this member has applied, by kind: {@code serverStatus.opcountersRepl}. Safe for many threads. */
public final class RowCounters {
    private final LongAdder inserts = new LongAdder();
    private final LongAdder updates = new LongAdder();
    private final LongAdder deletes = new LongAdder();
    private final LongAdder commands = new LongAdder();
    private volatile BooleanSupplier leads = () -> true;

    /** @param whether this member's own writes are what it applies; those are counted where they come from */
    public void countUnless(BooleanSupplier whether) {
        leads = whether;
    }

    /** Whether what is applied now is to be counted. */
    boolean isFollowing() {
        return !leads.getAsBoolean();
    }

    void count(RawDocument header) {
        switch (header.find("op").string()) {
            case "i" -> inserts.increment();
            case "u" -> updates.increment();
            case "d" -> deletes.increment();
            case "c" -> commands.increment();
            default -> {
                // What says nothing but its time is no write.
            }
        }
    }

    public BsonDocument toBson() {
        return new BsonDocument("insert", new BsonInt64(inserts.sum()))
                .append("query", new BsonInt64(0))
                .append("update", new BsonInt64(updates.sum()))
                .append("delete", new BsonInt64(deletes.sum()))
                .append("getmore", new BsonInt64(0))
                .append("command", new BsonInt64(commands.sum()));
    }
}
