package io.ostraka.node.change;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.WriteId;
import io.ostraka.core.placement.Namespace;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;

/**
 * One row of the oplog, as read from the store.
 *
 * @param time the cluster time of its proposal
 * @param ticks see {@link Proposal#ticks}
 * @param number its place within the proposal
 * @param term of the leadership that proposed it
 * @param header what happened
 * @param postImage the document after an insert or update
 * @param before the document before, where the collection keeps pre-images or is being moved; otherwise only the identifying fields of a measurement
 */
public record OplogRow(
        long time,
        int ticks,
        int number,
        long term,
        Header header,
        Optional<PostImage> postImage,
        Optional<RawDocument> before) {
    /** Returns the document after an insert or update. The entry's snapshot must still be open. */
    public Optional<RawDocument> after() {
        return postImage.map(PostImage::document);
    }

    /** Returns the {@code ts} of the {@code local.oplog.rs} entry that shows this row. */
    public long entryTime() {
        return ticks == 1 ? time : time - ticks + 1 + number;
    }

    public enum Kind {
        INSERT("i"),
        UPDATE("u"),
        DELETE("d"),
        COMMAND("c"),
        NOOP("n");

        private final String letter;

        Kind(String letter) {
            this.letter = letter;
        }

        public String letter() {
            return letter;
        }

        static Kind of(String letter) {
            for (Kind kind : values()) {
                if (kind.letter.equals(letter)) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown oplog row '" + letter + "'");
        }
    }

    /**
     * The statement a row comes from.
     *
     * @param lsid the client's session
     * @param number the statement's own, within {@code txnNumber}
     */
    public record Statement(RawDocument lsid, long txnNumber, int number) {
        /** Stands for the number in rows of multi-document transactions. */
        public static final int OF_TRANSACTION = -1;
    }

    /**
     * What happened, without the documents.
     *
     * @param collection its UUID, empty for commands on databases
     * @param recordId where the document is, for rows of documents
     * @param documentKey shard key and {@code _id} of the document before (after, for an insert)
     * @param statement of which retryable write or transaction it is part
     * @param writeId the command that wrote it, if that can write several documents; from data format 9
     * @param update which fields an update has changed, see {@link Difference}
     * @param moved whether the mover wrote it: change streams skip it
     * @param preImage whether the document before is there for change streams
     * @param command what a command row did; for a measurement, the {@code timeseries} options of its collection
     * @param wallMillis the leader's wall clock
     */
    public record Header(
            Kind kind,
            Namespace namespace,
            Optional<UUID> collection,
            Optional<RecordId> recordId,
            Optional<RawDocument> documentKey,
            Optional<Statement> statement,
            Optional<WriteId> writeId,
            Optional<RawDocument> update,
            boolean moved,
            boolean preImage,
            Optional<RawDocument> command,
            long wallMillis) {
        /** The form in proposals and in the store. */
        public RawDocument toRaw() {
            RawBuilder builder = new RawBuilder(256);
            builder.put("op", kind.letter()).put("ns", namespace.toString());
            collection.ifPresent(uuid -> builder.put("ui", binary(uuid)));
            documentKey.ifPresent(key -> builder.put("o2", key));
            recordId.ifPresent(id -> builder.put("rid", new BsonBinary(id.toByteArray())));
            statement.ifPresent(of -> builder.put("lsid", of.lsid())
                    .put("txnNumber", of.txnNumber())
                    .put("stmtId", of.number()));
            writeId.ifPresent(id -> builder.put("w", new BsonBinary(id.toBytes())));
            update.ifPresent(paths -> builder.put("u", paths));
            if (moved) {
                builder.put("moved", true);
            }
            if (preImage) {
                builder.put("pre", true);
            }
            command.ifPresent(document -> builder.put("o", document));
            return builder.put("wall", new BsonDateTime(wallMillis)).buildShortLived();
        }

        static Header of(RawDocument raw) {
            Kind kind = null;
            Namespace namespace = null;
            Optional<UUID> collection = Optional.empty();
            Optional<RecordId> recordId = Optional.empty();
            Optional<RawDocument> key = Optional.empty();
            Optional<RawDocument> command = Optional.empty();
            RawDocument lsid = null;
            Optional<WriteId> writeId = Optional.empty();
            Optional<RawDocument> update = Optional.empty();
            long txnNumber = -1;
            int stmtId = -1;
            boolean moved = false;
            boolean preImage = false;
            long wall = 0;
            RawCursor cursor = raw.cursor();
            while (cursor.next()) {
                switch (cursor.name()) {
                    case "op" -> kind = Kind.of(cursor.string());
                    case "ns" -> namespace = Namespace.parse(cursor.string());
                    case "ui" ->
                        collection = Optional.of(uuid(cursor.value().asBinary().getData()));
                    case "o2" -> key = Optional.of(cursor.document());
                    case "rid" ->
                        recordId = Optional.of(
                                RecordId.of(cursor.value().asBinary().getData()));
                    case "lsid" -> lsid = cursor.document();
                    case "w" ->
                        writeId =
                                Optional.of(WriteId.of(cursor.value().asBinary().getData()));
                    case "u" -> update = Optional.of(cursor.document());
                    case "txnNumber" -> txnNumber = cursor.int64();
                    case "stmtId" -> stmtId = cursor.int32();
                    case "moved" -> moved = true;
                    case "pre" -> preImage = true;
                    case "o" -> command = Optional.of(cursor.document());
                    case "wall" -> wall = cursor.int64();
                    default -> throw new IllegalArgumentException("unknown field of an oplog row: " + cursor.name());
                }
            }
            Optional<Statement> statement =
                    lsid == null ? Optional.empty() : Optional.of(new Statement(lsid, txnNumber, stmtId));
            return new Header(
                    kind,
                    namespace,
                    collection,
                    recordId,
                    key,
                    statement,
                    writeId,
                    update,
                    moved,
                    preImage,
                    command,
                    wall);
        }

        private static BsonBinary binary(UUID uuid) {
            return new BsonBinary(
                    (byte) 4,
                    ByteBuffer.allocate(16)
                            .putLong(uuid.getMostSignificantBits())
                            .putLong(uuid.getLeastSignificantBits())
                            .array());
        }

        private static UUID uuid(byte[] bytes) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            return new UUID(buffer.getLong(), buffer.getLong());
        }
    }

    private static final byte VERSION = 2;

    /** The row's bytes in the store. */
    public static byte[] encode(
            long term, RawDocument header, Optional<RawDocument> after, Optional<RawDocument> before) {
        int documents = after.map(RawDocument::size).orElse(0)
                + before.map(RawDocument::size).orElse(0);
        ProposalSink sink = new ProposalSink(header.size() + documents + (term < 0x80 ? 4 : 13));
        sink.raw(VERSION);
        sink.number(term);
        sink.document(header);
        sink.optional(after);
        sink.optional(before);
        return sink.toByteArray();
    }

    /** Reads a row of the store. */
    public static OplogRow decode(long time, int number, byte[] bytes) {
        ProposalSource source = new ProposalSource(bytes);
        byte version = source.raw();
        if (version != VERSION) {
            throw new IllegalArgumentException("an oplog row has version " + version + "; this program reads 2");
        }
        long term = source.number();
        Header header = Header.of(source.document());
        return new OplogRow(
                time, 1, number, term, header, source.optional().map(PostImage.Whole::new), source.optional());
    }

    /** Returns the storage key of an entry, or of the run that ends with it. */
    public static byte[] key(long time, int number) {
        return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(time)
                .putInt(number)
                .array();
    }
}
