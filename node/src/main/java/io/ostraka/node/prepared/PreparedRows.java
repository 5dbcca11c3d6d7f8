package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
import io.ostraka.storage.Rows;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/** Prepared transactions, and what became of them, as they are stored. */
public final class PreparedRows {
    /** One document a transaction that is prepared and not decided. */
    public static final Namespace PREPARED = new Namespace("config", "preparedTransactions");

    /** Their locks and changes, in pieces. */
    public static final Namespace PARTS = new Namespace("config", "preparedParts");

    /**
     * What was decided: {@code { _id: { lsid, txnNumber }, committed: bool, at: date, time: timestamp }}. Snapshots of
     * before the decision ask for it.
     */
    public static final Namespace DECIDED = new Namespace("config", "decidedTransactions");

    public static final List<Namespace> ALL = List.of(PREPARED, PARTS, DECIDED);

    public static final String LOCKS = "locks";
    public static final String CHANGES = "changes";

    /** What became of one; the time of an abort means nothing. */
    public record Decision(boolean committed, BsonTimestamp time) {}

    private PreparedRows() {}

    /** How many are undecided in a View. */
    public static int count(View view) {
        return view.catalog()
                .find(PREPARED)
                .map(collection -> (int) view.totals(collection).documents())
                .orElse(0);
    }

    /** All that are undecided in a View; costs one look at a counter where there are none. */
    public static List<PreparedRecord> undecided(View view) {
        if (count(view) == 0) {
            return List.of();
        }
        List<PreparedRecord> all = new ArrayList<>();
        try (Rows rows = view.records(view.catalog().get(PREPARED))) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                all.add(PreparedRecord.of(RawDocument.of(rows.value())));
            }
        }
        return all;
    }

    public static Optional<Lookup.Found> find(View view, Namespace in, BsonDocument id) {
        return view.catalog().find(in).flatMap(collection -> Lookup.byId(view, collection, KeyString.of(id)));
    }

    /** One that is undecided. */
    public static Optional<PreparedRecord> undecided(View view, RawDocument lsid, long number) {
        return find(view, PREPARED, PreparedRecord.id(lsid, number)).map(found -> PreparedRecord.of(found.document()));
    }

    /** What became of one, as long as that is remembered. */
    static Optional<Decision> decision(View view, PreparedRecord record) {
        return find(view, DECIDED, record.id())
                .map(Lookup.Found::document)
                .map(found -> new Decision(
                        found.find("committed").value().asBoolean().getValue(),
                        found.find("time").value().asTimestamp()));
    }

    static RawDocument locks(View view, PreparedRecord record) {
        return RawDocument.of(parts(view, record, LOCKS, record.lockParts()));
    }

    public static List<Change> changes(View view, PreparedRecord record) {
        return ProposalCodec.decode(parts(view, record, CHANGES, record.changeParts()))
                .changes();
    }

    public static BsonDocument partId(BsonDocument of, String kind, int part) {
        return new BsonDocument("of", of).append("kind", new BsonString(kind)).append("part", new BsonInt32(part));
    }

    private static byte[] parts(View view, PreparedRecord record, String kind, int count) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int part = 0; part < count; part++) {
            RawDocument found = find(view, PARTS, partId(record.id(), kind, part))
                    .orElseThrow(() -> new IllegalStateException("a part of a prepared transaction is missing"))
                    .document();
            all.writeBytes(found.find("b").value().asBinary().getData());
        }
        return all.toByteArray();
    }
}
