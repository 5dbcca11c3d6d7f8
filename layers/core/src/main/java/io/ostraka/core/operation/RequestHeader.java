package io.ostraka.core.operation;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import org.bson.BsonBinary;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a server of the cluster sends beside a command, in the field {@value #FIELD}. It is parsed once, and keeps no reference to
 * its message. A value that was not sent is null.
 *
 * @param replicaSet the name of the replica set for which the request is meant
 * @param replicaSetId the replica set ID to which a router knows the shard to be bound
 * @param origin the application and the router of the client that caused the request
 * @param user the name of that client's user, with {@code userDatabase} and {@code userCreatedAt}
 * @param shapeHash the {@code queryShapeHash} of the client's query
 * @param operationId the router's ID of that query, or 0. A join sends many requests for one query.
 * @param writeShapeHash in a {@code find}, the shape hash of the write whose document it looks for
 * @param admittedAt lets a shard reject a write that a router admitted before a write block
 * @param writeId the ID of a command that can write several documents
 * @param forbidsScripts whether the router runs no scripts, so that the member must not either
 */
@NullMarked
public record RequestHeader(
        @Nullable String replicaSet,
        @Nullable BsonValue replicaSetId,
        @Nullable RawDocument origin,
        @Nullable String user,
        @Nullable String userDatabase,
        long userCreatedAt,
        @Nullable String shapeHash,
        long operationId,
        @Nullable String writeShapeHash,
        @Nullable Tenant tenant,
        @Nullable QueryTime queryTime,
        @Nullable BsonTimestamp admittedAt,
        @Nullable WriteId writeId,
        boolean forbidsScripts) {
    public static final String FIELD = "$ostraka";

    /** The nested field that holds a value of the user's data. */
    public static final String TENANT = "tenant";

    /** The version of the protocol between the servers of a cluster. */
    public static final int VERSION = 1;

    /** The header of a client's request, which has none. */
    public static final RequestHeader NONE =
            new RequestHeader(null, null, null, null, null, 0, null, 0, null, null, null, null, null, false);

    /** Parses the value of {@link #FIELD}. */
    public static RequestHeader parse(RawDocument header) {
        String replicaSet = null;
        BsonValue replicaSetId = null;
        RawDocument origin = null;
        String user = null;
        String userDatabase = null;
        long userCreatedAt = 0;
        String shapeHash = null;
        long operationId = 0;
        String writeShapeHash = null;
        Tenant tenant = null;
        long nowMillis = 0;
        BsonTimestamp clusterTime = null;
        BsonTimestamp admittedAt = null;
        WriteId writeId = null;
        boolean forbidsScripts = false;
        for (RawCursor field = header.cursor(); field.next(); ) {
            switch (field.name()) {
                case "set" -> replicaSet = string(field);
                case "setId" -> replicaSetId = field.value();
                case "client" -> origin = field.isDocument() ? field.document().compact() : null;
                case "user" -> user = string(field);
                case "db" -> userDatabase = string(field);
                case User.CREATED_FIELD -> userCreatedAt = field.type() == BsonType.TIMESTAMP ? field.int64() : 0;
                case "shape" -> shapeHash = string(field);
                case "opid" -> operationId = number(field);
                case "writeShape" -> writeShapeHash = string(field);
                case TENANT -> tenant = tenant(field);
                case "now" -> nowMillis = number(field);
                case "time" -> clusterTime = timestamp(field);
                case "admitted" -> admittedAt = timestamp(field);
                case "writeId" -> writeId = field.value() instanceof BsonBinary id ? WriteId.of(id.getData()) : null;
                case "noScripts" -> forbidsScripts = true;
                default -> {} // The version, or a field of a later release.
            }
        }
        return new RequestHeader(
                replicaSet,
                replicaSetId,
                origin,
                user,
                userDatabase,
                userCreatedAt,
                shapeHash,
                operationId,
                writeShapeHash,
                tenant,
                clusterTime == null ? null : new QueryTime(nowMillis, clusterTime),
                admittedAt,
                writeId,
                forbidsScripts);
    }

    /** Throws IncompatibleServerVersion if the value of {@link #FIELD} belongs to another protocol. */
    public static void checkVersion(RawDocument header) {
        RawCursor version = header.find("v");
        if (version == null || number(version) != VERSION) {
            throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                    "This process supports only version %d of the internal cluster protocol", VERSION);
        }
    }

    private static long number(RawCursor field) {
        return field.isNumber() ? field.value().asNumber().longValue() : 0;
    }

    private static @Nullable String string(RawCursor field) {
        return field.type() == BsonType.STRING ? field.string() : null;
    }

    private static @Nullable BsonTimestamp timestamp(RawCursor field) {
        return field.type() == BsonType.TIMESTAMP ? new BsonTimestamp(field.int64()) : null;
    }

    private static @Nullable Tenant tenant(RawCursor field) {
        RawCursor value = field.isDocument() ? field.document().cursor() : null;
        return value != null && value.next() ? Tenant.of(value.name(), value).orElse(null) : null;
    }

    /** Appends this header to a command. */
    public void appendTo(RawBuilder command) {
        command.openDocument(FIELD).put("v", VERSION);
        if (origin != null) {
            appendOrigin(origin, command);
        }
        if (shapeHash != null) {
            command.put("shape", shapeHash).put("opid", operationId);
        }
        if (tenant != null) {
            command.openDocument(TENANT).put(tenant.database(), tenant.value()).close();
        }
        if (queryTime != null) {
            command.put("now", queryTime.nowMillis()).put("time", queryTime.clusterTime());
        }
        if (writeShapeHash != null) {
            command.put("writeShape", writeShapeHash);
        }
        if (admittedAt != null) {
            command.put("admitted", admittedAt);
        }
        if (writeId != null) {
            command.put("writeId", new BsonBinary(writeId.toBytes()));
        }
        if (forbidsScripts) {
            command.put("noScripts", true);
        }
        if (replicaSet != null) {
            command.put("set", replicaSet);
        }
        if (replicaSetId != null) {
            command.put("setId", replicaSetId);
        }
        if (userCreatedAt != 0) {
            command.put(User.CREATED_FIELD, new BsonTimestamp(userCreatedAt));
        }
        if (user != null && userDatabase != null) {
            command.put("user", user).put("db", userDatabase);
        }
        command.close();
    }

    /** Sends only two fields of a client's metadata, because every request carries them. */
    private static void appendOrigin(RawDocument metadata, RawBuilder header) {
        header.openDocument("client");
        for (RawCursor field = metadata.cursor(); field.next(); ) {
            if (field.nameEquals("application") || field.nameEquals("mongos")) {
                header.element(field);
            }
        }
        header.close();
    }
}
