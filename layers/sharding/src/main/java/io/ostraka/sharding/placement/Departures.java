package io.ostraka.sharding.placement;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.state.StoredRows;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/**
 * A replicated record of the collection and database names that may have come to refer to data on other shards. Departures are
 * numbered from 1. Names are hashed to a fixed number of documents, so a collision reports a departure that did not happen.
 */
@NullMarked
public final class Departures {
    private static final Namespace NAMESPACE = new Namespace("config", "departures");
    private static final int SLOTS = 1 << 16;
    private static final BsonInt32 COUNTER = new BsonInt32(-1);
    private static final String NUMBER = "number";

    private Departures() {}

    /** Records a departure in a proposal of its own. */
    static void record(AtomicWrite write, String name, Operation operation) {
        var _ = write.run(List.of(NAMESPACE), List.of(), operation, evaluation -> {
            BsonInt64 number = new BsonInt64(latest(evaluation.snapshot()) + 1);
            for (BsonInt32 id : List.of(COUNTER, slot(name))) {
                evaluation.put(NAMESPACE, new BsonDocument("_id", id).append(NUMBER, number));
            }
            return number;
        });
    }

    /** Returns the number of the latest departure of any name, or 0. */
    public static long latest(Snapshot snapshot) {
        return read(snapshot, COUNTER);
    }

    /** Returns the number of a name's latest departure, or 0. */
    public static long latest(Snapshot snapshot, String name) {
        return read(snapshot, slot(name));
    }

    private static BsonInt32 slot(String name) {
        return new BsonInt32(Math.floorMod(name.hashCode(), SLOTS));
    }

    private static long read(Snapshot snapshot, BsonInt32 id) {
        return StoredRows.get(snapshot, NAMESPACE, id)
                .map(row -> row.getInt64(NUMBER).getValue())
                .orElse(0L);
    }
}
