package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.command.index.IndexSpecs;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.set.FormatVersion;
import io.ostraka.node.view.Views;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.protocol.IndexRequests.BuildIndexesRequest;
import io.ostraka.sharding.protocol.IndexRequests.DropShardIndexesRequest;
import io.ostraka.sharding.protocol.IndexRequests.ShapeRequest;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * A shard's part of changes of a tracked collection's indexes.
 *
 * <pre>
 * { _shardsvrShape: ns, uuid }                    →  { options, indexes: [definition ...], building: [name ...] }
 * { _shardsvrCreateIndexes: ns, uuid, createIndexes: name, indexes: [...] }
 *                                                 →  { done: false } | { done: true, numIndexesBefore, numIndexesAfter, ... }
 * { _shardsvrDropIndexes: ns, uuid, names: [...] }  →  { nIndexesWas }
 * </pre>
 *
 * Each may be asked twice. Who asks for an index gets an answer after a moment and asks again: a build takes as long as it takes,
 * and outlives who asked for it, as the next leader of the config servers asks again. It ends with this member's leadership, or when
 * its index is dropped.
 */
public final class ShapeCommands {
    /** How long an answer is kept waiting for the end of a build. */
    private static final long ANSWER_NANOS = 1_000_000_000L;

    private final Views views;
    private final IndexWriter indexWriter;
    private final FormatVersion format;
    private final Clock clock;
    private final Map<BuildIndexesRequest, CompletableFuture<IndexWriter.Created>> builds = new ConcurrentHashMap<>();

    public ShapeCommands(Views views, IndexWriter indexWriter, FormatVersion format, Clock clock) {
        this.views = views;
        this.indexWriter = indexWriter;
        this.format = format;
        this.clock = clock;
    }

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(ShapeRequest.NAME, CommandRequirements.Kind.READ, ShapeRequest::parse)
                        .handle(this::shape),
                CommandSpec.internal(
                                BuildIndexesRequest.NAME, CommandRequirements.Kind.WRITE, BuildIndexesRequest::parse)
                        .handle(this::createIndexes),
                CommandSpec.internal(
                                DropShardIndexesRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                DropShardIndexesRequest::parse)
                        .handle(this::dropIndexes));
    }

    private CollectionEntry entry(Namespace namespace, UUID uuid) {
        return views.catalog()
                .find(namespace)
                .filter(found -> found.uuid().equals(uuid))
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("'%s' does not exist on this shard", namespace));
    }

    private BsonDocument shape(ShapeRequest request, Operation operation) {
        CollectionEntry entry = entry(request.namespace(), request.uuid());
        BsonArray ready = new BsonArray();
        BsonArray building = new BsonArray();
        for (IndexEntry index : entry.indexes()) {
            if (index.isReady()) {
                ready.add(index.definition().toDocument().toBson());
            } else {
                building.add(new BsonString(index.name()));
            }
        }
        return new BsonDocument("options", entry.options())
                .append("indexes", ready)
                .append("building", building);
    }

    private BsonDocument createIndexes(BuildIndexesRequest request, Operation operation) {
        CompletableFuture<IndexWriter.Created> build = builds.computeIfAbsent(request, this::begin);
        try {
            if (!operation.waitFor(build, ANSWER_NANOS)) {
                return new BsonDocument("done", BsonBoolean.FALSE);
            }
            IndexWriter.Created created = operation.await(build);
            BsonDocument reply = new BsonDocument("done", BsonBoolean.TRUE)
                    .append("numIndexesBefore", new BsonInt32(created.before()))
                    .append("numIndexesAfter", new BsonInt32(created.after()))
                    .append("createdCollectionAutomatically", BsonBoolean.FALSE);
            return created.before() == created.after()
                    ? reply.append("note", new BsonString("all indexes already exist"))
                    : reply;
        } finally {
            if (build.isDone()) {
                builds.remove(request, build);
            }
        }
    }

    private CompletableFuture<IndexWriter.Created> begin(BuildIndexesRequest request) {
        Operation operation = Operation.ofProcess("createIndexes", "admin", Deadline.never(clock));
        CompletableFuture<IndexWriter.Created> end = new CompletableFuture<>();
        Thread unused = Thread.ofVirtual()
                .name("build indexes of " + request.namespace())
                .start(() -> {
                    try {
                        CollectionEntry entry = entry(request.namespace(), request.uuid());
                        List<IndexDefinition> definitions = IndexSpecs.resolve(
                                views.catalog(), format.current(), entry.namespace(), request.indexes());
                        end.complete(indexWriter.create(request.namespace(), definitions, operation));
                    } catch (RuntimeException failed) {
                        end.completeExceptionally(failed);
                    }
                });
        return end;
    }

    private BsonDocument dropIndexes(DropShardIndexesRequest request, Operation operation) {
        int before = indexWriter.dropPresent(request.namespace(), request.uuid(), request.names(), operation);
        // A coordinator that rolls back has stopped polling. The next equal request must start a new build.
        builds.keySet()
                .removeIf(build -> build.uuid().equals(request.uuid())
                        && build.indexes().stream()
                                .anyMatch(index -> index.get("name") instanceof BsonString name
                                        && request.names().contains(name.getValue())));
        return new BsonDocument("nIndexesWas", new BsonInt32(before));
    }
}
