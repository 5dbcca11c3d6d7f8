package io.ostraka.security.user;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The name of a user or role, with its database. */
@NullMarked
public record QualifiedName(String name, String database) {
    public QualifiedName {
        if (name.isEmpty() || name.indexOf('\0') >= 0) {
            throw ErrorCode.BAD_VALUE.because("A user or role name must not be empty or contain a NUL character");
        }
        // An empty name would mean all databases, and a dot would make the _id ambiguous.
        if (database.isEmpty() || database.indexOf('.') >= 0) {
            throw ErrorCode.BAD_VALUE.because("Invalid database name '%s' for the user or role '%s'", database, name);
        }
    }

    /** Returns the name that a user or role command acts on. */
    public static QualifiedName of(Fields command) {
        return new QualifiedName(command.ownString(), command.database());
    }

    /** Parses a name in the given database, or {@code {<field>: name, db}}. */
    public static QualifiedName parse(BsonValue value, String field, String database) {
        if (value instanceof BsonString text) {
            return new QualifiedName(text.getValue(), database);
        }
        if (value instanceof BsonDocument document && document.isString(field) && document.isString("db")) {
            return new QualifiedName(
                    document.getString(field).getValue(),
                    document.getString("db").getValue());
        }
        throw ErrorCode.BAD_VALUE.because(
                "A %s must be given as a string or as {%s: name, db: database}", field, field);
    }

    /** Parses one name or an array of names. */
    public static List<QualifiedName> parseAll(BsonValue value, String field, String database) {
        return (value.isArray() ? value.asArray().stream() : Stream.of(value))
                .map(element -> parse(element, field, database))
                .distinct()
                .toList();
    }

    /** Returns the roles that a stored user or role holds directly. */
    static List<QualifiedName> rolesOf(BsonDocument stored) {
        return parseAll(stored.getArray("roles"), "role", stored.getString("db").getValue());
    }

    public static BsonArray toRoles(Collection<QualifiedName> roles) {
        return new BsonArray(
                roles.stream().distinct().map(role -> role.toBson("role")).toList());
    }

    public BsonString id() {
        return new BsonString(database + "." + name);
    }

    public BsonDocument toBson(String field) {
        return new BsonDocument(field, new BsonString(name)).append("db", new BsonString(database));
    }

    @Override
    public String toString() {
        return name + "@" + database;
    }
}
