package io.ostraka.command.dispatch;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.IDL_DUPLICATE_FIELD;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.IDL_UNKNOWN_FIELD;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.TYPE_MISMATCH;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.TypeNames;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.RequestHeader;
import io.ostraka.core.operation.User;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.bson.BsonValue;

/**
 * Reads a command's fields with type checks, and tracks which were read so that the rest can be rejected. Not
 * thread-safe.
 */
public final class Fields {
    /** The ID of a DDL step that the config server primary sends to a shard. */
    public static final String DDL_STEP = "$ddlStep";

    /** Fields every command may carry; the dispatcher reads them. */
    private static final Set<String> GENERIC = Set.of(
            "$db",
            "lsid",
            "txnNumber",
            "autocommit",
            "startTransaction",
            "$clusterTime",
            "$readPreference",
            "readConcern",
            "writeConcern",
            "maxTimeMS",
            "comment",
            "apiVersion",
            "apiStrict",
            "apiDeprecationErrors",
            "$audit",
            "$client",
            "$configTime",
            "$topologyTime",
            "clientOperationKey",
            "$configServerState",
            "$oplogQueryData",
            "$queryOptions",
            "$replData",
            "coordinator",
            "expectPrefix",
            "maxTimeMSOpOnly",
            "mayBypassWriteBlocking",
            "requestGossipRoutingCache",
            "startOrContinueTransaction",
            "txnRetryCounter",
            "usesDefaultMaxTimeMS",
            "help",
            "rawData",
            "databaseVersion",
            "shardVersion",
            "stmtId",
            "stmtIds",
            "recoveryToken",
            "$transaction",
            "$snapshot",
            "$attempt",
            "$fence",
            DDL_STEP,
            User.ROLES_FIELD,
            QueryRules.FIELD,
            RequestHeader.FIELD);

    private static final Set<String> INTERNAL = Set.of(
            "shardVersion",
            "databaseVersion",
            "$transaction",
            "$snapshot",
            "$attempt",
            "$fence",
            DDL_STEP,
            User.ROLES_FIELD);

    /** One bit for each length of an internal name, which saves hashing most other names. */
    private static final long INTERNAL_LENGTHS =
            INTERNAL.stream().mapToLong(name -> 1L << name.length()).reduce(0, (a, b) -> a | b);

    private final String command;
    private String database;
    private final RawDocument body;
    private final Map<String, List<RawDocument>> sequences;
    /** The maximum number of fields in a command. */
    private static final int MAX = 1_000;

    /** Up to this many fields, duplicates are found by pairwise comparison. */
    private static final int FEW = 16;

    private final List<String> names = new ArrayList<>();
    private final List<RawCursor> elements = new ArrayList<>();
    private final BitSet taken = new BitSet();
    private final List<String> takenSequences = new ArrayList<>();
    private boolean lenient;
    private boolean internal;
    private String collection;

    public Fields(String command, String database, RawDocument body, Map<String, List<RawDocument>> sequences) {
        this(command, database, body, sequences, true);
    }

    private Fields(
            String command,
            String database,
            RawDocument body,
            Map<String, List<RawDocument>> sequences,
            boolean hasOwn) {
        this.command = command;
        this.database = database;
        this.body = body;
        this.sequences = sequences;
        RawCursor cursor = body.cursor();
        while (cursor.next()) {
            if (names.size() == MAX) {
                throw IDL_UNKNOWN_FIELD.because(
                        "BSON field '%s.%s' is an unknown field: a command can have at most %d fields",
                        command, cursor.name(), MAX);
            }
            String name = cursor.name();
            internal |= (INTERNAL_LENGTHS & 1L << name.length()) != 0 && INTERNAL.contains(name);
            names.add(name);
            elements.add(cursor.copy());
        }
        taken.set(0, hasOwn);
    }

    /**
     * Returns a reader for a nested document, such as an update statement. The caller must call {@link #refuseUnknown}
     * on it.
     *
     * @param path the document's path, for error messages
     */
    public Fields nested(String path, RawDocument document) {
        return new Fields(command + "." + path, database, document, Map.of(), false);
    }

    /** Parses the arguments that every command accepts, which include the {@link #database}. */
    GenericFields generic() {
        GenericFields generic = GenericFields.parse(names, elements);
        database = generic.database();
        return generic;
    }

    /** Returns the validated collection name in the command's first field. */
    public String collection() {
        if (collection == null) {
            if (!(own() instanceof BsonString name)) {
                throw INVALID_NAMESPACE.because(
                        "collection name has invalid type %s", TypeNames.of(own().getBsonType()));
            }
            collection = checkedCollection(name.getValue());
        }
        return collection;
    }

    /** Validates a collection name within this command's database. */
    public String checkedCollection(String name) {
        boolean bad = name.isEmpty()
                || name.startsWith(".")
                || name.endsWith(".")
                || name.indexOf('\0') >= 0
                || name.indexOf('$') >= 0 && !name.startsWith("$cmd") && !name.equals("oplog.$main");
        if (bad) {
            throw INVALID_NAMESPACE.because("Invalid namespace specified '%s.%s'", database, name);
        }
        // A character takes at most three bytes.
        if (3 * (database.length() + 1 + name.length()) > 255
                && (database + "." + name).getBytes(java.nio.charset.StandardCharsets.UTF_8).length > 255) {
            throw INVALID_NAMESPACE.because(
                    "Fully qualified namespace is too long. Namespace: %s.%s Max: 255", database, name);
        }
        return name;
    }

    /** Whether a field is one that every command may carry. */
    public static boolean isGeneric(String name) {
        return GENERIC.contains(name);
    }

    /** The names of the document sequences sent beside the body. */
    public Set<String> sequenceNames() {
        return sequences.keySet();
    }

    /** Whether the request has a field that only routers and members send. */
    public boolean hasInternalField() {
        return internal;
    }

    /** Returns the fields of a rewritten request. */
    @SuppressWarnings("ReferenceEquality") // Comparing the bytes would slow every request.
    public Fields withBody(RawDocument other) {
        return other == body ? this : new Fields(command, database, other, sequences);
    }

    public String database() {
        return database;
    }

    public RawDocument body() {
        return body;
    }

    /** Returns the value of the command's first field. */
    public BsonValue own() {
        RawCursor cursor = body.cursor();
        cursor.next();
        return cursor.value();
    }

    /** Returns the command's first field as a string. */
    public String ownString() {
        if (own().isString()) {
            return own().asString().getValue();
        }
        throw wrongType(command, own().getBsonType(), "string");
    }

    /** Returns the command's first field as a raw document. */
    public RawDocument requiredOwnDocument() {
        RawCursor cursor = body.cursor();
        cursor.next();
        if (!cursor.isDocument()) {
            throw wrongType(command, cursor.type(), "object");
        }
        return cursor.document();
    }

    /** Allows fields that the parser does not read. */
    public Fields ignoreUnknown() {
        lenient = true;
        return this;
    }

    /** The undecoded element, or null where the field is absent or null. */
    public RawCursor raw(String name) {
        int at = take(name);
        if (at < 0) {
            return null;
        }
        RawCursor cursor = elements.get(at);
        return cursor.type() == BsonType.NULL || cursor.type() == BsonType.UNDEFINED ? null : cursor.copy();
    }

    /** Marks a field as read and returns its position, or -1. */
    private int take(String name) {
        if (sequences.containsKey(name) && !takenSequences.contains(name)) {
            takenSequences.add(name);
        }
        int at = names.indexOf(name);
        if (at >= 0) {
            taken.set(at);
        }
        return at;
    }

    public boolean has(String name) {
        return raw(name) != null;
    }

    public Optional<BsonValue> value(String name) {
        RawCursor cursor = raw(name);
        return cursor == null ? Optional.empty() : Optional.of(cursor.value());
    }

    public BsonValue requiredValue(String name) {
        return required(name, value(name));
    }

    public Optional<String> string(String name) {
        RawCursor cursor = typed(name, BsonType.STRING, "string");
        return cursor == null ? Optional.empty() : Optional.of(cursor.string());
    }

    public String requiredString(String name) {
        return required(name, string(name));
    }

    /** A document as it was sent, undecoded. */
    public Optional<RawDocument> document(String name) {
        RawCursor cursor = typed(name, BsonType.DOCUMENT, "object");
        return cursor == null ? Optional.empty() : Optional.of(cursor.document());
    }

    public RawDocument requiredDocument(String name) {
        return required(name, document(name));
    }

    public Optional<BsonTimestamp> timestamp(String name) {
        RawCursor cursor = typed(name, BsonType.TIMESTAMP, "timestamp");
        return cursor == null ? Optional.empty() : Optional.of(cursor.value().asTimestamp());
    }

    /** Booleans, and numbers as MongoDB takes them: zero is false. */
    public boolean bool(String name, boolean otherwise) {
        RawCursor cursor = raw(name);
        if (cursor == null) {
            return otherwise;
        }
        BsonValue value = cursor.value();
        if (value.isBoolean()) {
            return value.asBoolean().getValue();
        }
        if (value.isNumber()) {
            return value.asNumber().doubleValue() != 0;
        }
        throw wrongType(name, value.getBsonType(), "bool");
    }

    public OptionalDouble number(String name) {
        RawCursor cursor = raw(name);
        if (cursor == null) {
            return OptionalDouble.empty();
        }
        if (!cursor.isNumber()) {
            throw wrongType(name, cursor.type(), "double");
        }
        return OptionalDouble.of(cursor.value().asNumber().doubleValue());
    }

    /** Reads an integral value of any numeric type. */
    public OptionalLong wholeNumber(String name) {
        RawCursor cursor = raw(name);
        if (cursor == null) {
            return OptionalLong.empty();
        }
        BsonValue value = cursor.value();
        if (!cursor.isNumber()) {
            throw wrongType(name, value.getBsonType(), "int");
        }
        if (value.isDecimal128()) {
            value = new org.bson.BsonDouble(value.asDecimal128().doubleValue());
        }
        if (value.isDouble()
                && value.asDouble().getValue() != Math.rint(value.asDouble().getValue())) {
            throw BAD_VALUE.because(
                    "Field '%s' must be an integer, not %s",
                    name, value.asDouble().getValue());
        }
        return OptionalLong.of(value.asNumber().longValue());
    }

    /** Any number, without its fraction. */
    public OptionalLong truncated(String name) {
        RawCursor cursor = raw(name);
        boolean fractional =
                cursor != null && (cursor.type() == BsonType.DOUBLE || cursor.type() == BsonType.DECIMAL128);
        return fractional ? OptionalLong.of((long) number(name).orElseThrow()) : wholeNumber(name);
    }

    public long wholeNumber(String name, long otherwise) {
        return wholeNumber(name).orElse(otherwise);
    }

    /** A truncated number of at least zero that fits an int; BadValue where it is negative. */
    public OptionalInt count(String name) {
        OptionalLong value = countLong(name);
        return value.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of((int) Math.min(Integer.MAX_VALUE, value.getAsLong()));
    }

    /** A truncated number of at least zero; BadValue where it is negative. */
    public OptionalLong countLong(String name) {
        OptionalLong value = truncated(name);
        if (value.isPresent() && value.getAsLong() < 0) {
            throw BAD_VALUE.because(
                    "BSON field '%s.%s' value must be >= 0, actual value '%d'", command, name, value.getAsLong());
        }
        return value;
    }

    /** A hint: an index's name or its key pattern. */
    public Optional<BsonValue> hint() {
        Optional<BsonValue> hint = value("hint");
        hint.filter(value -> !value.isString() && !value.isDocument()).ifPresent(value -> {
            throw ErrorCode.FAILED_TO_PARSE.because(
                    "Hint must be a string or an object, not %s", TypeNames.of(value.getBsonType()));
        });
        return hint;
    }

    /** An array, undecoded. */
    public Optional<RawDocument> rawArray(String name) {
        RawCursor array = typed(name, BsonType.ARRAY, "array");
        return array == null ? Optional.empty() : Optional.of(array.document());
    }

    /** An array of documents, from the body or from a document sequence of that name. Empty where absent. */
    public Optional<List<RawDocument>> documents(String name) {
        List<RawDocument> sequence = sequences.get(name);
        if (sequence != null) {
            int unused = take(name);
            return Optional.of(sequence);
        }
        RawCursor array = typed(name, BsonType.ARRAY, "array");
        if (array == null) {
            return Optional.empty();
        }
        List<RawDocument> documents = new ArrayList<>();
        RawCursor element = array.document().cursor();
        while (element.next()) {
            if (!element.isDocument()) {
                throw wrongType(name + "." + element.name(), element.type(), "object");
            }
            documents.add(element.document());
        }
        return Optional.of(documents);
    }

    public List<RawDocument> requiredDocuments(String name) {
        return required(name, documents(name));
    }

    /** An array of any values, decoded. Empty where absent. */
    public List<BsonValue> array(String name) {
        RawCursor array = typed(name, BsonType.ARRAY, "array");
        return array == null ? List.of() : array.value().asArray().getValues();
    }

    /** Rejects unread and duplicate fields. The dispatcher calls this for the command body. */
    public void refuseUnknown() {
        Set<String> seen = names.size() > FEW ? new HashSet<>() : Set.of();
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            boolean again = names.size() > FEW ? !seen.add(name) : names.indexOf(name) < i;
            if (again) {
                throw IDL_DUPLICATE_FIELD.because("BSON field '%s.%s' is a duplicate field", command, name);
            }
            if (!lenient
                    && !taken.get(i)
                    && !GENERIC.contains(name)
                    && !InternalOptions.accept(command, name, elements.get(i).value())) {
                throw IDL_UNKNOWN_FIELD.because("BSON field '%s.%s' is an unknown field.", command, name);
            }
        }
        for (String name : sequences.keySet()) {
            if (names.contains(name)) {
                throw IDL_DUPLICATE_FIELD.because("BSON field '%s.%s' is a duplicate field", command, name);
            }
            if (!lenient && !takenSequences.contains(name)) {
                throw IDL_UNKNOWN_FIELD.because("BSON field '%s.%s' is an unknown field.", command, name);
            }
        }
    }

    private RawCursor typed(String name, BsonType type, String typeName) {
        RawCursor cursor = raw(name);
        if (cursor != null && cursor.type() != type) {
            throw wrongType(name, cursor.type(), typeName);
        }
        return cursor;
    }

    private <T> T required(String name, Optional<T> value) {
        if (value.isEmpty()) {
            throw IDL_FAILED_TO_PARSE.because("BSON field '%s.%s' is missing but a required field", command, name);
        }
        return value.get();
    }

    private RuntimeException wrongType(String name, BsonType was, String expected) {
        return TYPE_MISMATCH.because(
                "BSON field '%s.%s' is the wrong type '%s', expected type '%s'",
                command, name, TypeNames.of(was), expected);
    }

    /** Returns the first document of a batch, or an empty one. It neither validates the batch nor marks it as read. */
    public RawDocument firstDocument(String name) {
        List<RawDocument> sequence = sequences.get(name);
        if (sequence != null) {
            return sequence.isEmpty() ? RawDocument.EMPTY : sequence.getFirst();
        }
        RawCursor array = body.find(name);
        RawCursor first = array != null && array.isArray() ? array.document().cursor() : null;
        return first != null && first.next() && first.isDocument() ? first.document() : RawDocument.EMPTY;
    }

    /** Returns the documents of an array or sequence, without checking the field or marking it as read. */
    public List<RawDocument> peekDocuments(String name) {
        List<RawDocument> sequence = sequences.get(name);
        if (sequence != null) {
            return sequence;
        }
        List<RawDocument> documents = new ArrayList<>();
        RawCursor array = body.find(name);
        if (array != null && array.isArray()) {
            for (RawCursor element = array.document().cursor(); element.next(); ) {
                documents.add(element.isDocument() ? element.document() : RawDocument.EMPTY);
            }
        }
        return documents;
    }
}
