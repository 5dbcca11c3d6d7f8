package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.catalog.SnapshotCatalogRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.command.transaction.SnapshotTime;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ReadTimes;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.ShardRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Implements {@code snapshotCatalog} from the config servers' metadata of the same time. A description gains {@code sharding},
 * and a listing gains {@code running}: the destructive DDL operations that had started and not ended.
 */
@NullMarked
final class SnapshotCatalogOnCluster extends DeclaredCommand<SnapshotCatalogRequest> {
    /** The fields of {@code config.collections} that reveal no values of documents. */
    private static final BsonDocument SHARDING_FIELDS = BsonDocument.parse("""
            {uuid: 1, formerly: 1, key: 1, unique: 1, unsplittable: 1, keyDefaults: 1, colocation: 1, globalUniqueIndexes: 1,
             globalIndexes: {spec: 1, state: 1, zone: 1, entries: 1}}""");

    private static final BsonDocument DESTRUCTIVE = BsonDocument.parse("""
            {$or: [{'_id.type': {$in: ['dropCollection', 'dropDatabase', 'dropDatabaseSequence', 'renameCollection']}},
                   {'request.command.dropIndexes': {$exists: true}}]}""");

    private final ClusterServices services;

    SnapshotCatalogOnCluster(ClusterServices services) {
        super(CatalogSpecs.SNAPSHOT_CATALOG);
        this.services = services;
    }

    @Override
    public RawDocument run(SnapshotCatalogRequest request, Operation operation) {
        ReadTimes times = services.gather().times();
        times.checkReadConcern(operation); // The members trust the time.
        BsonTimestamp time = SnapshotTime.of(operation).orElseGet(() -> times.nextAfterAllWrites(operation));
        Reader reader = new Reader(services, request.database(), time, operation);
        if (request.uuid().isPresent()) {
            return new RawBuilder()
                    .put(
                            SnapshotCatalogRequest.IN_OTHER_DATABASE,
                            reader.isInOtherDatabase(
                                    new BsonBinary(request.uuid().get())))
                    .build();
        }
        return request.collection().map(reader::describe).orElseGet(reader::list);
    }

    private record Reader(ClusterServices services, String database, BsonTimestamp time, Operation operation) {
        RawDocument list() {
            BsonDocument uuids = new BsonDocument();
            primaryShard()
                    .ifPresent(shard ->
                            uuids.putAll(ask(shard, new RawBuilder()).toBson().getDocument("uuids")));
            Document inDatabase = new Document("$gt", database + ".").append("$lt", database + "/");
            Document tracked = new Document("filter", new Document("_id", inDatabase))
                    .append("projection", new Document("uuid", 1));
            for (BsonDocument collection : config("collections", tracked)) {
                Namespace namespace =
                        Namespace.parse(collection.getString("_id").getValue());
                if (SnapshotCatalogRequest.isListed(namespace)) {
                    uuids.put(namespace.collection(), collection.getBinary("uuid"));
                }
            }
            RawBuilder reply = new RawBuilder();
            backupIdentity().ifPresent(identity -> reply.put("backupIdentity", identity));
            return reply.put("uuids", uuids)
                    .put("running", running())
                    .put("atClusterTime", time)
                    .put(
                            "deploymentId",
                            services.ofConfig("version", operation)
                                    .getFirst()
                                    .getObjectId("clusterId")
                                    .getValue()
                                    .toHexString())
                    .put("signedIncrements", true)
                    .build();
        }

        /** A cluster's backups have the identity of its config servers. */
        private Optional<BsonValue> backupIdentity() {
            RawDocument command = new RawBuilder()
                    .put(CatalogSpecs.SNAPSHOT_CATALOG.name(), 1)
                    .build();
            return Optional.ofNullable(
                    services.config().run(database, command, true, operation).get("backupIdentity"));
        }

        private BsonArray running() {
            BsonArray running = new BsonArray();
            for (BsonDocument coordinator : config("coordinators", new Document("filter", DESTRUCTIVE))) {
                BsonDocument id = coordinator.getDocument("_id");
                Stream.concat(
                                Stream.of(id.get("ns")),
                                Stream.ofNullable(coordinator
                                        .getDocument("request", coordinator)
                                        .get("to")))
                        .filter(name ->
                                name instanceof BsonString text && (text.getValue() + ".").startsWith(database + "."))
                        .forEach(name -> running.add(new BsonDocument("type", id.get("type")).append("ns", name)));
            }
            return running;
        }

        RawDocument describe(Namespace namespace) {
            Optional<BsonDocument> tracked =
                    first("collections", new Document("_id", namespace.toString()), SHARDING_FIELDS);
            RawCursor description = tracked.map(this::owner)
                    .orElseGet(this::primaryShard)
                    .map(shard -> ask(shard, new RawBuilder().put("collection", namespace.collection()))
                            .find("collection"))
                    .orElse(null);
            if (description == null) {
                if (tracked.isPresent()) {
                    throw ErrorCode.MIGRATION_CONFLICT.because(
                            "Collection %s was being created, dropped or renamed at the snapshot's time. Choose another time.",
                            namespace);
                }
                return RawDocument.EMPTY;
            }
            RawBuilder reply = new RawBuilder().openDocument("collection").elements(description.document());
            tracked.ifPresent(sharding -> reply.put("sharding", sharding));
            return reply.close().build();
        }

        boolean isInOtherDatabase(BsonBinary uuid) {
            Optional<BsonDocument> tracked =
                    first("collections", new Document("uuid", uuid), BsonDocument.parse("{_id: 1}"));
            if (tracked.isPresent()) {
                return !Namespace.parse(tracked.get().getString("_id").getValue())
                        .database()
                        .equals(database);
            }
            // A rename needs a common primary shard, but either database can have moved there since.
            Optional<ShardId> own = primaryShard();
            return config("databases", new Document("projection", new Document("primary", 1))).stream()
                    .map(found -> new ShardId(found.getString("primary").getValue()))
                    .distinct()
                    .anyMatch(shard -> {
                        try {
                            return BsonBoolean.TRUE.equals(ask(shard, new RawBuilder().put("uuid", uuid))
                                    .get(SnapshotCatalogRequest.IN_OTHER_DATABASE));
                        } catch (CommandException e) {
                            // An unrelated shard that is down or has a shorter history must not prevent an undo.
                            if (own.equals(Optional.of(shard))) {
                                throw e;
                            }
                            return false;
                        }
                    });
        }

        private Optional<ShardId> primaryShard() {
            Optional<BsonDocument> found = first("databases", new Document("_id", database), new BsonDocument());
            // The first shard can have had the database as a replica set.
            if (found.isEmpty()
                    && first("shards", new Document(), new BsonDocument()).isEmpty()
                    && !services.ofConfig("shards", operation).isEmpty()) {
                throw ErrorCode.SNAPSHOT_TOO_OLD.because(
                        "Cannot read '%s' at a time before the cluster's first shard was added. Choose a later time.",
                        database);
            }
            return found.map(row -> new ShardId(row.getString("primary").getValue()));
        }

        private Optional<ShardId> owner(BsonDocument collection) {
            return first("chunks", new Document("uuid", collection.get("uuid")), new BsonDocument())
                    .map(chunk -> new ShardId(chunk.getString("shard").getValue()));
        }

        private Optional<BsonDocument> first(String collection, Document filter, BsonDocument projection) {
            return config(
                            collection,
                            new Document("filter", filter)
                                    .append("projection", projection)
                                    .append("limit", 1))
                    .stream()
                    .findFirst();
        }

        private List<BsonDocument> config(String collection, Document arguments) {
            RawDocument find = atTime(
                    new RawBuilder().put("find", collection).elements(RawDocument.of(arguments.toBsonDocument())));
            List<BsonDocument> found = new ArrayList<>();
            ShardCursor.onConfig(services.config(), "config", find, operation)
                    .forEach(operation, each -> found.add(each.toBson()));
            return found;
        }

        private RawDocument ask(ShardId shard, RawBuilder arguments) {
            RawDocument command = atTime(new RawBuilder()
                    .put(CatalogSpecs.SNAPSHOT_CATALOG.name(), 1)
                    .elements(arguments.build()));
            return services.gather()
                    .replies(database, List.of(ShardRequest.read(shard, command)), operation)
                    .getFirst();
        }

        private RawDocument atTime(RawBuilder command) {
            return command.openDocument("readConcern")
                    .put("level", "snapshot")
                    .put("atClusterTime", time)
                    .close()
                    .build();
        }
    }
}
