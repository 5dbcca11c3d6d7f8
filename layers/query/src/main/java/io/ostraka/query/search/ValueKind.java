package io.ostraka.query.search;

import java.util.Optional;
import org.bson.BsonBinarySubType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The values that a search index can match exactly or by range. */
@NullMarked
public enum ValueKind {
    TOKEN("token"),
    NUMBER("number"),
    DATE("date"),
    BOOLEAN("boolean"),
    OBJECT_ID("objectId"),
    UUID("uuid"),
    NULL("null");

    private final String type;

    ValueKind(String type) {
        this.type = type;
    }

    /** The {@code type} of a field mapping. */
    public String type() {
        return type;
    }

    public static Optional<ValueKind> of(BsonValue value) {
        return Optional.ofNullable(
                switch (value.getBsonType()) {
                    case STRING -> TOKEN;
                    case INT32, INT64, DOUBLE, DECIMAL128 -> NUMBER;
                    case DATE_TIME -> DATE;
                    case BOOLEAN -> BOOLEAN;
                    case OBJECT_ID -> OBJECT_ID;
                    case BINARY -> BsonBinarySubType.isUuid(value.asBinary().getType()) ? UUID : null;
                    case NULL -> NULL;
                    default -> null;
                });
    }
}
