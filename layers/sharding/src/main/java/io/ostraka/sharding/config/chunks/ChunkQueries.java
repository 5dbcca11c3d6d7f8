package io.ostraka.sharding.config.chunks;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.cluster.FindChunksRequest;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Answers monitoring queries from the catalog in memory, because {@code config.chunks} has no index for them. */
@NullMarked
public final class ChunkQueries {
    private static final int MAX_CHUNKS = 1_000;

    private ChunkQueries() {}

    public static List<Command<?>> commands(ConfigServices services) {
        return List.of(
                CommandSpec.internal(FindChunksRequest.NAME, CommandRequirements.Kind.READ, FindChunksRequest::parse)
                        .handle((request, _) -> find(services.catalog(), request)),
                CommandSpec.internal(FindChunksRequest.COUNT_JUMBO, CommandRequirements.Kind.READ, Fields::own)
                        .handle((_, _) -> countJumbo(services.catalog())));
    }

    private static BsonDocument find(ClusterCatalog catalog, FindChunksRequest request) {
        Stream<ChunkRow> found = request.versions().isEmpty()
                ? catalog.jumboChunks(request.namespace()).stream()
                : catalog.table(request.namespace()).stream()
                        .flatMap(table -> table.changedSince(
                                Collections.min(request.versions()) - 1,
                                table.key().lowest()))
                        .filter(chunk -> request.versions().contains(chunk.version()))
                        .flatMap(chunk ->
                                catalog.chunk(request.namespace(), chunk.range().min()).stream())
                        .filter(chunk -> request.versions().contains(chunk.version()));
        return new BsonDocument(
                "chunks",
                new BsonArray(found.limit(MAX_CHUNKS)
                        .map(chunk -> chunk.brief()
                                .append("shard", new BsonString(chunk.shard().name())))
                        .toList()));
    }

    private static BsonDocument countJumbo(ClusterCatalog catalog) {
        BsonDocument counts = new BsonDocument();
        for (CollectionRow collection : catalog.collections(Optional.empty())) {
            long count = catalog.jumboChunks(collection.namespace()).size();
            if (count > 0) {
                counts.put(collection.namespace().toString(), new BsonInt64(count));
            }
        }
        return new BsonDocument("counts", counts);
    }
}
