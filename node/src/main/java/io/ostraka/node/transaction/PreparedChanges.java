package io.ostraka.node.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.prepared.PreparedRecord;
import io.ostraka.node.prepared.PreparedRows;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.Term;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Builds the changes that store a prepared transaction, record its decision and expire it. */
@NullMarked
final class PreparedChanges {
    /** The size of one stored part, well below the document size limit. */
    private static final int PART_BYTES = 4 << 20;

    private PreparedChanges() {}

    /** Stores a transaction that is being prepared. */
    static void add(WriteParts parts, Term term, Transaction transaction, RawDocument locks, ChangeList to) {
        BsonDocument id = PreparedRecord.id(transaction.lsid(), transaction.number());
        byte[] changes =
                ProposalCodec.encode(new Proposal(0, transaction.changes().build()));
        Adding adding = new Adding(parts, term, to);
        PreparedRecord record = new PreparedRecord(
                transaction.lsid(),
                transaction.number(),
                term.highestIdent(),
                adding.parts(id, PreparedRows.LOCKS, locks.toByteArray()),
                adding.parts(id, PreparedRows.CHANGES, changes),
                transaction.written(),
                new BsonTimestamp(0));
        CollectionEntry collection = parts.views().catalog().get(PreparedRows.PREPARED);
        RawDocument raw = record.toRaw();
        to.bookStamped(
                collection, term.nextRecord(collection), raw, parts.indexer().keys(collection, raw));
    }

    private record Adding(WriteParts parts, Term term, ChangeList to) {
        int parts(BsonDocument of, String kind, byte[] bytes) {
            int count = 0;
            for (int from = 0; from < bytes.length; from += PART_BYTES) {
                byte[] piece = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + PART_BYTES));
                put(
                        PreparedRows.PARTS,
                        new RawBuilder(piece.length + 256)
                                .put("_id", PreparedRows.partId(of, kind, count++))
                                .put("b", new BsonBinary(piece))
                                .build());
            }
            return count;
        }

        void put(Namespace in, RawDocument document) {
            CollectionEntry collection = parts.views().catalog().get(in);
            to.book(
                    collection,
                    term.nextRecord(collection),
                    document,
                    parts.indexer().keys(collection, document));
        }
    }

    /** Replaces the rows of one by what was decided. */
    static void decide(
            WriteParts parts,
            Term term,
            View view,
            PreparedRecord record,
            PreparedRows.Decision decision,
            ChangeList to) {
        remove(parts, view, PreparedRows.PREPARED, record.id(), to);
        for (int part = 0; part < record.lockParts(); part++) {
            remove(parts, view, PreparedRows.PARTS, PreparedRows.partId(record.id(), PreparedRows.LOCKS, part), to);
        }
        for (int part = 0; part < record.changeParts(); part++) {
            remove(parts, view, PreparedRows.PARTS, PreparedRows.partId(record.id(), PreparedRows.CHANGES, part), to);
        }
        new Adding(parts, term, to)
                .put(
                        PreparedRows.DECIDED,
                        new RawBuilder(160)
                                .put("_id", record.id())
                                .put("committed", decision.committed())
                                .put("at", new BsonDateTime(parts.clock().wallMillis()))
                                .put("time", decision.time())
                                .build());
    }

    /** Takes away decisions made before a wall time, a proposal full of them at most. They stand in that order. */
    static int forget(WriteParts parts, View view, long before, ChangeList to) {
        Optional<CollectionEntry> collection = view.catalog().find(PreparedRows.DECIDED);
        if (collection.isEmpty()) {
            return 0;
        }
        int forgotten = 0;
        try (Rows rows = view.records(collection.get())) {
            for (boolean on = rows.first(); on && forgotten < WriteLimits.PROPOSAL_DOCUMENTS; on = rows.next()) {
                RawDocument found = RawDocument.of(rows.value());
                if (found.find("at").int64() >= before) {
                    break;
                }
                RecordId id = RecordStore.recordId(rows.key());
                to.unbook(collection.get(), id, found, parts.indexer().keys(collection.get(), found));
                forgotten++;
            }
        }
        return forgotten;
    }

    private static void remove(WriteParts parts, View view, Namespace in, BsonDocument id, ChangeList to) {
        CollectionEntry collection = view.catalog().get(in);
        PreparedRows.find(view, in, id)
                .ifPresent(found -> to.unbook(
                        collection,
                        found.id(),
                        found.document(),
                        parts.indexer().keys(collection, found.document())));
    }
}
