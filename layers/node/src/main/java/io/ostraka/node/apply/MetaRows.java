package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The rows of the family meta; see the package page. */
public final class MetaRows {
    private static final byte VERSION = 1;
    private static final byte[] POSITION = {'p'};

    /** Ends the position. Earlier releases ignore it and drop it with their first write, which has no undo records. */
    private static final byte KEEPS_HISTORY = 1;

    private MetaRows() {}

    static boolean keepsHistory(StoreSnapshot snapshot) {
        byte[] stored = snapshot.get(Family.META, POSITION);
        return stored == null || stored.length > 45;
    }

    /** The stored position and time, without the catalog. */
    record Position(LogPosition position, long time, int highestIdent) {
        byte[] encode() {
            return ByteBuffer.allocate(46)
                    .put(VERSION)
                    .putLong(position.incarnation().getMostSignificantBits())
                    .putLong(position.incarnation().getLeastSignificantBits())
                    .putLong(position.term())
                    .putLong(position.index())
                    .putLong(time)
                    .putInt(highestIdent)
                    .put(KEEPS_HISTORY)
                    .array();
        }

        static Position decode(byte[] bytes) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            if (buffer.get() != VERSION) {
                throw new IllegalArgumentException("the position has version " + bytes[0] + "; this program reads 1");
            }
            UUID incarnation = new UUID(buffer.getLong(), buffer.getLong());
            LogPosition position = new LogPosition(incarnation, buffer.getLong(), buffer.getLong());
            return new Position(position, buffer.getLong(), buffer.getInt());
        }
    }

    static void putPosition(Batch batch, AppliedState state) {
        batch.put(
                Family.META,
                POSITION,
                new Position(state.position(), state.time(), state.catalog().highestIdent()).encode());
    }

    static byte[] positionKey() {
        return POSITION;
    }

    static Optional<Position> position(StoreSnapshot snapshot) {
        return Optional.ofNullable(snapshot.get(Family.META, POSITION)).map(Position::decode);
    }

    static byte[] oplogFromKey() {
        return new byte[] {'o'};
    }

    /** The cluster time below which rows of the oplog have been cut away; 0 while none has. */
    public static long oplogFrom(StoreSnapshot snapshot) {
        byte[] stored = snapshot.get(Family.META, oplogFromKey());
        return stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
    }

    static byte[] collectionKey(int ident) {
        return key('c', ident);
    }

    static byte[] totalsKey(int ident) {
        return key('n', ident);
    }

    static byte[] purgeHorizonKey(int ident) {
        return key('g', ident);
    }

    static byte[] ingestedKey(int ident) {
        return key('t', ident);
    }

    private static byte[] key(char kind, int ident) {
        byte[] key = new byte[5];
        key[0] = (byte) kind;
        Keys.putInt(key, 1, ident);
        return key;
    }

    static Catalog catalog(StoreSnapshot snapshot, int highestIdent) {
        List<CollectionEntry> entries = new ArrayList<>();
        try (Rows rows = snapshot.rows(Family.META, new byte[] {'c'}, new byte[] {'d'})) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                entries.add(CollectionEntry.of(RawDocument.of(rows.value()).toBson()));
            }
        }
        return Catalog.of(entries, highestIdent);
    }

    /** A collection's counters at a view's moment. */
    public static Totals totals(StoreSnapshot snapshot, int ident) {
        byte[] value = snapshot.get(Family.META, totalsKey(ident));
        return value == null ? Totals.ZERO : Totals.decode(value);
    }

    /** Returns the highest record number that a collection has had. */
    public static long highestNumber(StoreSnapshot snapshot, int ident) {
        byte[] value = snapshot.get(Family.META, totalsKey(ident));
        return value == null
                ? 0
                : Totals.lastRecord(value)
                        .orElseGet(() -> new RecordStore(ident)
                                .last(snapshot)
                                .map(RecordId::number)
                                .orElse(0L));
    }

    /** Returns the bytes of a collection's deleted documents that this member has not compacted. */
    public static long deletedBytes(StoreSnapshot snapshot, int ident) {
        byte[] value = snapshot.get(Family.META, totalsKey(ident));
        return value == null ? 0 : Totals.deletedBytes(value);
    }

    static void subtractDeletedBytes(StoreSnapshot snapshot, Batch batch, int ident, long bytes) {
        byte[] value = snapshot.get(Family.META, totalsKey(ident));
        if (value != null && Totals.deletedBytes(value) > 0) {
            long remaining = Math.max(0, Totals.deletedBytes(value) - bytes);
            batch.put(
                    Family.META,
                    totalsKey(ident),
                    Totals.decode(value).encode(Totals.lastRecord(value).orElseThrow(), remaining));
        }
    }
}
