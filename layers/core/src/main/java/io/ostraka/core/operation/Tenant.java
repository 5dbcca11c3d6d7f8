package io.ostraka.core.operation;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A value of the field that {@code configureTenants} has named for a database. Equal numbers of any type are one tenant. */
@NullMarked
public final class Tenant {
    private static final int MAX_BYTES = 256;

    private final String database;
    private final BsonValue value;
    private final KeyString key;

    private Tenant(String database, BsonValue value) {
        this.database = database;
        this.value = value;
        key = KeyString.of(value);
    }

    /** Returns empty unless the value is a number, an ObjectId, or a short string or binary value. */
    public static Optional<Tenant> of(String database, RawCursor value) {
        boolean scalar = value.isNumber()
                || value.type() == BsonType.STRING
                || value.type() == BsonType.OBJECT_ID
                || value.type() == BsonType.BINARY;
        return scalar && value.valueSize() <= MAX_BYTES
                ? Optional.of(new Tenant(database, value.value()))
                : Optional.empty();
    }

    /** Throws BadValue if the value cannot name a tenant. */
    public static Tenant require(String database, BsonValue value) {
        return of(database, RawCursor.of(value))
                .orElseThrow(() -> ErrorCode.BAD_VALUE.because(
                        "A tenant must be a number, an ObjectId, or a string or binary value of about %d bytes at most; found a value of type %s",
                        MAX_BYTES, value.getBsonType().name().toLowerCase(Locale.ROOT)));
    }

    /** Reads the fields that {@link #toBson} writes. */
    public static Tenant parse(BsonDocument fields) {
        return new Tenant(fields.getString("db").getValue(), Objects.requireNonNull(fields.get("tenant")));
    }

    public BsonDocument toBson() {
        return new BsonDocument("db", new BsonString(database)).append("tenant", value);
    }

    public String database() {
        return database;
    }

    public BsonValue value() {
        return value;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Tenant tenant && key.equals(tenant.key) && database.equals(tenant.database);
    }

    @Override
    public int hashCode() {
        return 31 * key.hashCode() + database.hashCode();
    }
}
