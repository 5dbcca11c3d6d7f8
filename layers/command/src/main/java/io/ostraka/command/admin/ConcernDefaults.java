package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;

/** The default read and write concerns, as stored in {@code config.settings}. */
public record ConcernDefaults(Optional<BsonDocument> read, Optional<BsonDocument> write) {
    /** The {@code _id} of the document in {@code config.settings}. */
    public static final String ID = "ReadWriteConcernDefaults";

    public static final ConcernDefaults NONE = new ConcernDefaults(Optional.empty(), Optional.empty());

    private static final String READ = "defaultReadConcern";
    private static final String WRITE = "defaultWriteConcern";

    private static final Set<String> LEVELS = Set.of("local", "available", "majority");

    /**
     * Parses {@code setDefaultRWConcern}. Omitted concerns stay unchanged; an empty read concern removes the default.
     */
    public static ConcernDefaults parse(Fields fields) {
        Optional<BsonDocument> read = fields.document(READ).map(RawDocument::toBson);
        Optional<BsonDocument> write = fields.document(WRITE).map(RawDocument::toBson);
        if (read.isEmpty() && write.isEmpty()) {
            throw BAD_VALUE.because("At least one of the \"%s\" or \"%s\" fields must be present", READ, WRITE);
        }
        read.filter(concern -> !concern.isEmpty()).ifPresent(ConcernDefaults::checkRead);
        write.filter(concern -> !concern.isEmpty()).ifPresent(ConcernDefaults::checkWrite);
        return new ConcernDefaults(read, write);
    }

    private static void checkRead(BsonDocument concern) {
        boolean known = concern.size() == 1
                && concern.get("level") instanceof BsonString level
                && LEVELS.contains(level.getValue());
        if (!known) {
            throw BAD_VALUE.because(
                    "%s is not suitable for the default read concern: the level must be \"local\", "
                            + "\"available\" or \"majority\"",
                    concern);
        }
    }

    private static void checkWrite(BsonDocument concern) {
        for (String field : concern.keySet()) {
            if (!Set.of("w", "j", "wtimeout").contains(field)) {
                throw FAILED_TO_PARSE.because("unrecognized write concern field: %s", field);
            }
        }
        BsonValue w = concern.get("w", new BsonInt32(1));
        boolean counts = w.isNumber() && w.asNumber().longValue() >= 1 || w.isString() || w.isDocument();
        if (!counts) {
            throw BAD_VALUE.because(
                    "%s is not suitable for the default write concern: 'w' must be at least 1", concern);
        }
    }

    public ConcernDefaults with(ConcernDefaults wanted) {
        if (write.isPresent() && wanted.write.filter(BsonDocument::isEmpty).isPresent()) {
            throw ILLEGAL_OPERATION.because("The global default write concern cannot be unset once it is set.");
        }
        return new ConcernDefaults(
                wanted.read.or(() -> read).filter(concern -> !concern.isEmpty()),
                wanted.write
                        .or(() -> write)
                        .filter(concern -> !concern.isEmpty())
                        .map(ConcernDefaults::whole));
    }

    private static BsonDocument whole(BsonDocument concern) {
        BsonDocument whole = concern.clone();
        whole.putIfAbsent("w", new BsonInt32(1));
        whole.putIfAbsent("wtimeout", new BsonInt32(0));
        return whole;
    }

    /** Returns the stored document with its update time. */
    public BsonDocument toStored(BsonTimestamp time, long wallMillis) {
        BsonDocument stored = new BsonDocument("_id", new BsonString(ID));
        read.ifPresent(concern -> stored.append(READ, concern));
        write.ifPresent(concern -> stored.append(WRITE, concern));
        return stored.append("updateOpTime", time).append("updateWallClockTime", new BsonDateTime(wallMillis));
    }

    public static ConcernDefaults of(BsonDocument stored) {
        return new ConcernDefaults(
                Optional.ofNullable(stored.get(READ)).map(BsonValue::asDocument),
                Optional.ofNullable(stored.get(WRITE)).map(BsonValue::asDocument));
    }

    /** Returns the reply of {@code getDefaultRWConcern}. */
    public static BsonDocument shown(Optional<BsonDocument> stored, long wallMillis) {
        ConcernDefaults defaults = stored.map(ConcernDefaults::of).orElse(NONE);
        BsonDocument reply = new BsonDocument(
                        READ, defaults.read.orElse(new BsonDocument("level", new BsonString("local"))))
                .append(
                        WRITE,
                        defaults.write.orElse(new BsonDocument("w", new BsonString("majority"))
                                .append("wtimeout", new BsonInt32(0))));
        stored.ifPresent(row -> reply.append("updateOpTime", row.get("updateOpTime"))
                .append("updateWallClockTime", row.get("updateWallClockTime")));
        return reply.append(WRITE + "Source", source(defaults.write))
                .append(READ + "Source", source(defaults.read))
                .append("localUpdateWallClockTime", new BsonDateTime(wallMillis));
    }

    private static BsonString source(Optional<BsonDocument> set) {
        return new BsonString(set.isPresent() ? "global" : "implicit");
    }

    /** The default write concern, with its provenance. */
    public Optional<RawDocument> ofWrites() {
        return write.map(
                concern -> RawDocument.of(whole(concern).append("provenance", new BsonString("customDefault"))));
    }

    /** The default read concern. */
    public Optional<RawDocument> ofReads() {
        return read.map(RawDocument::of);
    }
}
