package io.ostraka.sharding.protocol;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.index.IndexDefinition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Idempotent steps of DDL operations, sent to shards. Change streams skip a step that is {@code unseen}. */
@NullMarked
public final class DdlRequests {
    private DdlRequests() {}

    /** Ensures the collection and its shard key index, and blocks writes. */
    public record PrepareCollectionRequest(Namespace namespace, ShardKey key, Set<ShardingOption> options) {
        public static final String NAME = "_shardsvrPrepareCollection";

        public boolean has(ShardingOption option) {
            return options.contains(option);
        }

        public static PrepareCollectionRequest parse(Fields fields) {
            return new PrepareCollectionRequest(
                    Namespace.parse(fields.ownString()),
                    ShardKey.of(fields.requiredDocument("key").toBson()),
                    ShardingOption.enabled(Map.of(
                            ShardingOption.UNIQUE,
                            fields.bool("unique", false),
                            ShardingOption.IMPLICITLY_CREATE_INDEX,
                            fields.bool("implicitlyCreateIndex", true),
                            ShardingOption.ENFORCE_UNIQUENESS_CHECK,
                            fields.bool("enforceUniquenessCheck", true),
                            ShardingOption.SIMPLE_COLLATION,
                            fields.bool("simpleCollation", true),
                            ShardingOption.UNSPLITTABLE,
                            fields.bool("unsplittable", false))));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("key", key.toBson())
                    .append("unique", BsonBoolean.valueOf(has(ShardingOption.UNIQUE)))
                    .append("implicitlyCreateIndex", BsonBoolean.valueOf(has(ShardingOption.IMPLICITLY_CREATE_INDEX)))
                    .append("enforceUniquenessCheck", BsonBoolean.valueOf(has(ShardingOption.ENFORCE_UNIQUENESS_CHECK)))
                    .append("simpleCollation", BsonBoolean.valueOf(has(ShardingOption.SIMPLE_COLLATION)))
                    .append("unsplittable", BsonBoolean.valueOf(has(ShardingOption.UNSPLITTABLE)));
        }
    }

    /** Creates a collection with a given UUID. With a shard key, it also blocks writes. */
    public record CreateCollectionRequest(
            Namespace namespace, UUID uuid, BsonDocument options, BsonArray indexes, Optional<ShardKey> key) {
        public static final String NAME = "_shardsvrCreateCollection";

        public static CreateCollectionRequest parse(Fields fields) {
            return new CreateCollectionRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredValue("uuid").asBinary().asUuid(),
                    fields.requiredDocument("options").toBson(),
                    new BsonArray(fields.array("indexes")),
                    fields.document("key").map(value -> ShardKey.of(value.toBson())));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("uuid", new BsonBinary(uuid))
                    .append("options", options)
                    .append("indexes", indexes);
            key.ifPresent(value -> command.append("key", value.toBson()));
            return command;
        }

        /** The indexes, with the hash version of the shard key. */
        public List<IndexDefinition> indexDefinitions() {
            return indexes.stream()
                    .map(index -> IndexDefinition.parse(RawDocument.of(index.asDocument())))
                    .map(index -> key.map(index::assignHash).orElse(index))
                    .toList();
        }
    }

    /** Reloads the placement and, with {@code release}, unblocks writes. */
    public record RefreshPlacementRequest(Namespace namespace, boolean release) {
        public static final String NAME = "_shardsvrRefreshPlacement";

        public static RefreshPlacementRequest parse(Fields fields) {
            return new RefreshPlacementRequest(Namespace.parse(fields.ownString()), fields.bool("release", false));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(namespace.toString()));
            if (release) {
                command.append("release", BsonBoolean.TRUE);
            }
            return command;
        }
    }

    /** Drops the collection if it has the UUID. Shards ignore {@code tracked}. */
    public record DropCollectionRequest(Namespace namespace, UUID uuid, boolean tracked, boolean unseen) {
        public static final String NAME = "_shardsvrDropCollection";

        public static DropCollectionRequest parse(Fields fields) {
            return new DropCollectionRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredValue("uuid").asBinary().asUuid(),
                    fields.bool("tracked", false),
                    fields.bool("unseen", false));
        }

        public BsonDocument toBson() {
            BsonDocument command =
                    new BsonDocument(NAME, new BsonString(namespace.toString())).append("uuid", new BsonBinary(uuid));
            if (tracked) {
                command.append("tracked", BsonBoolean.TRUE);
            }
            if (unseen) {
                command.append("unseen", BsonBoolean.TRUE);
            }
            return command;
        }
    }

    /** Drops a collection of which the shard has neither documents nor chunks. */
    public record DropEmptiedRequest(Namespace namespace, UUID uuid) {
        public static final String NAME = "_shardsvrDropEmptied";

        public static DropEmptiedRequest parse(Fields fields) {
            return new DropEmptiedRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredValue("uuid").asBinary().asUuid());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString())).append("uuid", new BsonBinary(uuid));
        }
    }

    /** Reserves the target name of a rename. */
    public record ReserveNameRequest(Namespace namespace, UUID uuid, ShardKey key) {
        public static final String NAME = "_shardsvrReserveName";

        public static ReserveNameRequest parse(Fields fields) {
            return new ReserveNameRequest(
                    Namespace.parse(fields.ownString()),
                    fields.requiredValue("uuid").asBinary().asUuid(),
                    ShardKey.of(fields.requiredDocument("key").toBson()));
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("uuid", new BsonBinary(uuid))
                    .append("key", key.toBson());
        }
    }

    /** Renames a collection, removing the reservation or the replaced target. */
    public record RenameCollectionRequest(
            Namespace namespace,
            Namespace to,
            UUID uuid,
            Optional<UUID> reserved,
            Optional<UUID> replaced,
            boolean unseen,
            boolean hold) {
        public static final String NAME = "_shardsvrRenameCollection";

        public static RenameCollectionRequest parse(Fields fields) {
            return new RenameCollectionRequest(
                    Namespace.parse(fields.ownString()),
                    Namespace.parse(fields.requiredString("to")),
                    fields.requiredValue("uuid").asBinary().asUuid(),
                    fields.value("reserved").map(value -> value.asBinary().asUuid()),
                    fields.value("replaced").map(value -> value.asBinary().asUuid()),
                    fields.bool("unseen", false),
                    fields.bool("hold", false));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(namespace.toString()))
                    .append("to", new BsonString(to.toString()))
                    .append("uuid", new BsonBinary(uuid));
            reserved.ifPresent(value -> command.append("reserved", new BsonBinary(value)));
            replaced.ifPresent(value -> command.append("replaced", new BsonBinary(value)));
            if (hold) {
                command.append("hold", BsonBoolean.TRUE);
            }
            if (unseen) {
                command.append("unseen", BsonBoolean.TRUE);
            }
            return command;
        }
    }

    /** Drops a database. */
    public record DropDatabaseRequest(String database, boolean unseen) {
        public static final String NAME = "_shardsvrDropDatabase";

        public static DropDatabaseRequest parse(Fields fields) {
            return new DropDatabaseRequest(fields.ownString(), fields.bool("unseen", false));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(database));
            if (unseen) {
                command.append("unseen", BsonBoolean.TRUE);
            }
            return command;
        }
    }

    /** With a version, suspends collection creation for {@code movePrimary}; without one, ends the suspension. */
    public record LeaveDatabaseRequest(String database, Optional<BsonDocument> version) {
        public static final String NAME = "_shardsvrLeaveDatabase";

        public static LeaveDatabaseRequest parse(Fields fields) {
            return new LeaveDatabaseRequest(
                    fields.ownString(), fields.document("version").map(RawDocument::toBson));
        }

        public BsonDocument toBson() {
            BsonDocument command = new BsonDocument(NAME, new BsonString(database));
            version.ifPresent(value -> command.append("version", value));
            return command;
        }
    }

    /** Lists the views and untracked collections of a database. */
    public record UntrackedRequest(String database, List<String> tracked) {
        public static final String NAME = "_shardsvrUntracked";

        public static UntrackedRequest parse(Fields fields) {
            return new UntrackedRequest(
                    fields.ownString(),
                    fields.array("tracked").stream()
                            .map(value -> value.asString().getValue())
                            .toList());
        }

        public BsonDocument toBson() {
            return new BsonDocument(NAME, new BsonString(database))
                    .append(
                            "tracked",
                            new BsonArray(tracked.stream().map(BsonString::new).toList()));
        }
    }
}
