package io.ostraka.command.request.cluster;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Internal commands with which routers change or check the cluster catalog. */
@NullMarked
public final class CatalogRequests {
    private CatalogRequests() {}

    /** Drops a tracked collection. The sender adds {@link CollectionUuid} if the client gave one. */
    public record ClusterDropCollectionRequest(Namespace namespace) {
        public static final String NAME = "_configsvrDropCollection";

        public static ClusterDropCollectionRequest parse(Fields fields) {
            CollectionUuid.parse(fields);
            return new ClusterDropCollectionRequest(Namespace.parse(fields.ownString()));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()));
        }
    }

    /** Drops a database on all shards. */
    public record ClusterDropDatabaseRequest(String database) {
        public static final String NAME = "_configsvrDropDatabase";

        public static ClusterDropDatabaseRequest parse(Fields fields) {
            return new ClusterDropDatabaseRequest(fields.ownString());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(database));
        }
    }

    /** Renames a tracked collection. The sender adds {@link CollectionUuid} if the client gave one. */
    public record ClusterRenameRequest(Namespace from, Namespace to, boolean dropTarget) {
        public static final String NAME = "_configsvrRenameCollection";

        public static ClusterRenameRequest parse(Fields fields) {
            CollectionUuid.parse(fields);
            return new ClusterRenameRequest(
                    Namespace.parse(fields.ownString()),
                    Namespace.parse(fields.requiredString("to")),
                    fields.bool("dropTarget", false));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(from.toString()))
                    .append("to", new BsonString(to.toString()))
                    .append("dropTarget", BsonBoolean.valueOf(dropTarget));
        }
    }

    /** Runs {@code createIndexes}, {@code dropIndexes} or {@code collMod} on the shards of a collection. */
    public record ChangeCollectionRequest(
            Namespace namespace, ObjectId epoch, BsonTimestamp timestamp, BsonDocument command) {
        public static final String NAME = "_configsvrChangeCollection";

        public static ChangeCollectionRequest parse(Fields fields) {
            return new ChangeCollectionRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredValue("epoch").asObjectId().getValue(),
                    fields.requiredValue("timestamp").asTimestamp(),
                    fields.requiredDocument("command").toBson());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("epoch", new BsonObjectId(epoch))
                    .append("timestamp", timestamp)
                    .append("command", command);
        }

        public Generation generation() {
            return new Generation(epoch, timestamp);
        }
    }

    /** Compares the catalog of a database with its shards. */
    public record CheckMetadataRequest(
            String database, boolean checkIndexes, Optional<Long> lockMillis, Optional<String> collection) {
        public static final String NAME = "_configsvrCheckMetadata";

        public static CheckMetadataRequest parse(Fields fields) {
            return new CheckMetadataRequest(
                    fields.ownString(),
                    fields.bool("checkIndexes", false),
                    fields.value("lockMillis").map(_ -> fields.wholeNumber("lockMillis", 0)),
                    fields.string("collection"));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(database))
                    .append("checkIndexes", BsonBoolean.valueOf(checkIndexes));
            lockMillis.ifPresent(value -> command.append("lockMillis", new BsonInt64(value)));
            collection.ifPresent(value -> command.append("collection", new BsonString(value)));
            return command;
        }

        /** The same check of another database. */
        public CheckMetadataRequest forDatabase(String name) {
            return new CheckMetadataRequest(name, checkIndexes, lockMillis, collection);
        }
    }

    /** Validates a direct write to a config collection; {@code without} lists the ids it replaces. */
    public record CheckRowsRequest(String collection, List<BsonDocument> rows, List<BsonValue> without) {
        public static final String NAME = "_configsvrCheckRows";

        public static CheckRowsRequest parse(Fields fields) {
            return new CheckRowsRequest(
                    fields.ownString(),
                    fields.array("rows").stream().map(BsonValue::asDocument).toList(),
                    fields.array("without"));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(collection))
                    .append("rows", new BsonArray(rows))
                    .append("without", new BsonArray(without));
        }
    }

    /** Sets or clears {@code noBalance} and {@code enableAutoMerge}. */
    public record SwitchCollectionRequest(Namespace namespace, BsonDocument switches) {
        public static final String NAME = "_configsvrSwitchCollection";

        public static SwitchCollectionRequest parse(Fields fields) {
            return new SwitchCollectionRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredDocument("switches").toBson());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString())).append("switches", switches);
        }
    }

    /** Keeps the temporary collection of a router's {@code $out} for some seconds, after which it is dropped. */
    public record LeaseTemporaryRequest(Namespace namespace, long seconds) {
        public static final String NAME = "_configsvrLeaseTemporaryCollection";
        public static final long DEFAULT_SECONDS = 120;

        public static LeaseTemporaryRequest parse(Fields fields) {
            return new LeaseTemporaryRequest(
                    Namespace.parse(fields.ownString()),
                    fields.wholeNumber("seconds").orElse(DEFAULT_SECONDS));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("seconds", new BsonInt64(seconds));
        }
    }
}
