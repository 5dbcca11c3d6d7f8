package io.ostraka.node.erasure;

import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * What the primaries of a replica set have established about the copies that all members share, such as orphans and session
 * records. It is one replicated document.
 *
 * @param marks oldest first
 * @param heldBy the copies that kept the newest mark from being more recent
 */
@NullMarked
record ErasureMarks(List<Mark> marks, List<ErasureHold> heldBy) {
    private static final BsonString ID = new BsonString("erasure");
    private static final int MAX_MARKS = 64;

    /**
     * At one point in the log, no current document was a copy of data that had been deleted before {@code clearBeforeMillis}.
     * That data is gone from a member once nothing of the log up to this point is left there.
     *
     * @param time the cluster time of that point
     * @param redoEnd the end of the backups' log at that point
     */
    record Mark(long wallMillis, long clearBeforeMillis, long time, UUID incarnation, long index, long redoEnd) {
        BsonDocument toBson() {
            return new BsonDocument("wall", new BsonDateTime(wallMillis))
                    .append("clearBefore", new BsonDateTime(clearBeforeMillis))
                    .append("time", new BsonTimestamp(time))
                    .append("incarnation", new BsonBinary(incarnation))
                    .append("index", new BsonInt64(index))
                    .append("redoEnd", new BsonInt64(redoEnd));
        }

        static Mark parse(BsonValue value) {
            BsonDocument stored = value.asDocument();
            return new Mark(
                    stored.getDateTime("wall").getValue(),
                    stored.getDateTime("clearBefore").getValue(),
                    stored.getTimestamp("time").getValue(),
                    stored.getBinary("incarnation").asUuid(),
                    stored.getInt64("index").getValue(),
                    stored.getInt64("redoEnd").getValue());
        }
    }

    static ErasureMarks read(Snapshots snapshots) {
        return Lookup.setDocument(snapshots, ID)
                .map(stored -> new ErasureMarks(
                        stored.getArray("marks").stream().map(Mark::parse).toList(),
                        stored.getArray("heldBy").stream()
                                .map(hold -> ErasureHold.valueOf(hold.asString().getValue()))
                                .toList()))
                .orElse(new ErasureMarks(List.of(), List.of()));
    }

    Optional<Mark> newest() {
        return marks.stream().reduce((_, later) -> later);
    }

    /** Adds a mark. When there are too many, every second one goes, so that a member that is far behind still finds one. */
    ErasureMarks with(Mark mark, List<ErasureHold> holds) {
        List<Mark> kept = IntStream.range(0, marks.size())
                .filter(i -> marks.size() < MAX_MARKS || i >= MAX_MARKS / 2 || i % 2 == 1)
                .mapToObj(marks::get)
                .toList();
        return new ErasureMarks(Stream.concat(kept.stream(), Stream.of(mark)).toList(), holds);
    }

    void store(AtomicWrite writer, Operation operation) {
        BsonDocument stored = new BsonDocument("_id", ID)
                .append("marks", new BsonArray(marks.stream().map(Mark::toBson).toList()))
                .append(
                        "heldBy",
                        new BsonArray(heldBy.stream()
                                .map(hold -> new BsonString(hold.name()))
                                .toList()));
        var _ = writer.run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> {
            write.put(Catalog.SET_CONFIG, stored);
            return true;
        });
    }
}
