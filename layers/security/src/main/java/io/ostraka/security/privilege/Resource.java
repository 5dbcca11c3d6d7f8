package io.ostraka.security.privilege;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.MessageJson;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** What a privilege applies to. An empty database or collection name matches any. */
@NullMarked
public record Resource(Kind kind, String database, String collection) {
    public enum Kind {
        ANY,
        CLUSTER,
        DATA,
        BUCKETS
    }

    public static final Resource ANY = new Resource(Kind.ANY, "", "");
    public static final Resource CLUSTER = new Resource(Kind.CLUSTER, "", "");
    /** All databases except {@code config} and {@code local}, without their system collections. */
    public static final Resource ALL_DATABASES = ofDatabase("");

    private static final String BUCKETS_PREFIX = "system.buckets.";

    public static Resource ofDatabase(String database) {
        return new Resource(Kind.DATA, database, "");
    }

    public static Resource ofCollection(String database, String collection) {
        return new Resource(Kind.DATA, database, collection);
    }

    /** Parses {@code database.collection}. */
    public static Resource ofNamespace(String namespace) {
        int dot = namespace.indexOf('.');
        if (dot <= 0 || dot == namespace.length() - 1) {
            throw ErrorCode.INVALID_NAMESPACE.because("Invalid namespace specified '%s'", namespace);
        }
        return ofCollection(namespace.substring(0, dot), namespace.substring(dot + 1));
    }

    public static Resource parse(BsonDocument resource) {
        if (resource.equals(CLUSTER.toBson())) {
            return CLUSTER;
        }
        if (resource.equals(ANY.toBson())) {
            return ANY;
        }
        if (resource.size() == 2 && resource.isString("db") && resource.isString("collection")) {
            return ofCollection(
                    resource.getString("db").getValue(),
                    resource.getString("collection").getValue());
        }
        if (resource.isString("system_buckets") && resource.size() == (resource.isString("db") ? 2 : 1)) {
            return new Resource(
                    Kind.BUCKETS,
                    resource.getString("db", new BsonString("")).getValue(),
                    resource.getString("system_buckets").getValue());
        }
        throw ErrorCode.BAD_VALUE.because(
                "Invalid resource %s. Expected {db, collection}, {db, system_buckets}, {cluster: true} or {anyResource: true}.",
                resource);
    }

    public BsonDocument toBson() {
        return switch (kind) {
            case ANY -> new BsonDocument("anyResource", BsonBoolean.TRUE);
            case CLUSTER -> new BsonDocument("cluster", BsonBoolean.TRUE);
            case DATA ->
                new BsonDocument("db", new BsonString(database)).append("collection", new BsonString(collection));
            case BUCKETS ->
                (database.isEmpty() ? new BsonDocument() : new BsonDocument("db", new BsonString(database)))
                        .append("system_buckets", new BsonString(collection));
        };
    }

    /** Whether a privilege on this resource applies to the target. */
    public boolean covers(Resource target) {
        if (kind == Kind.ANY || target.kind != Kind.DATA) {
            return kind == Kind.ANY || equals(target);
        }
        if (kind == Kind.CLUSTER || !(database.isEmpty() || database.equals(target.database))) {
            return false;
        }
        if (kind == Kind.BUCKETS) {
            return collection.isEmpty()
                    ? target.collection.startsWith(BUCKETS_PREFIX)
                    : target.collection.equals(BUCKETS_PREFIX + collection);
        }
        if (!collection.isEmpty()) {
            return collection.equals(target.collection);
        }
        return !target.isSystemCollection()
                && !(database.isEmpty() && (target.database.equals("config") || target.database.equals("local")));
    }

    public boolean isSystemCollection() {
        return collection.startsWith("system.") || (database.equals("local") && collection.startsWith("replset."));
    }

    /** Describes the resource in an error message. */
    public String describe() {
        if (kind != Kind.DATA) {
            return kind == Kind.CLUSTER ? "the cluster" : MessageJson.of(toBson());
        }
        if (collection.isEmpty()) {
            return database.isEmpty() ? "all databases" : "database " + database;
        }
        return database + "." + collection;
    }
}
