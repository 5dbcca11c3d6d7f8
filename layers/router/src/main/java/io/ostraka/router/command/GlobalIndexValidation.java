package io.ostraka.router.command;

import io.ostraka.command.transaction.GlobalIndexRequests.Checksum;
import io.ostraka.command.transaction.GlobalIndexRequests.ChecksumRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.query.plan.GlobalIndexBounds;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ReadTimes;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Compares each global index with its collection, by checksums at one snapshot. */
@NullMarked
public final class GlobalIndexValidation {
    private GlobalIndexValidation() {}

    /** The indexes of a collection whose entries do not match its documents. */
    public record Invalid(List<String> declared, boolean idIndex) {}

    public static Invalid find(ClusterServices services, Namespace namespace, Operation operation) {
        return services.retry().run(namespace, operation, routing -> {
            List<String> declared = new ArrayList<>();
            ofDeclared(services, routing, operation).forEach((name, result) -> {
                if (!result.asDocument().getBoolean("valid").getValue()) {
                    declared.add(name);
                }
            });
            return new Invalid(declared, !hasValidIdIndex(services, routing, operation));
        });
    }

    /** Returns {@code {name: {valid, entries, expectedEntries, outdatedEntries}}}. */
    static BsonDocument ofDeclared(ClusterServices services, Routing routing, Operation operation) {
        return run(
                services,
                routing,
                routing.globalIndexes().stream().filter(GlobalIndex::readable).toList(),
                operation);
    }

    /** Whether the entries of the ID index match the documents. Those of another ICU version cannot be compared. */
    static boolean hasValidIdIndex(ClusterServices services, Routing routing, Operation operation) {
        List<GlobalIndex> complete = routing.idIndexes().stream()
                .filter(index -> index.idHash().orElseThrow().complete() && GlobalIndexBounds.hasCurrentKeys(index))
                .toList();
        return areValid(run(services, routing, complete, operation));
    }

    static boolean areValid(BsonDocument results) {
        return results.values().stream()
                .allMatch(index -> index.asDocument().getBoolean("valid").getValue());
    }

    private static BsonDocument run(
            ClusterServices services, Routing routing, List<GlobalIndex> checked, Operation operation) {
        BsonDocument results = new BsonDocument();
        for (GlobalIndex index : checked) {
            Routing entries = services.cache().latest(index.entries(), operation);
            RoutingTable table = routing.table().orElseThrow();
            long layout = GlobalIndexEntry.layoutOf(table.head().uuid(), table.key());
            List<ShardRequest> requests = Stream.of(routing, entries)
                    .filter(Routing::isSharded)
                    .flatMap(each -> each.shards().stream()
                            .map(shard -> new ShardRequest(
                                    shard,
                                    each.addVersions(
                                                    new ChecksumRequest(each.namespace(), index.name(), layout)
                                                            .toBuilder(),
                                                    shard)
                                            .build(),
                                    Map.of(),
                                    true)))
                    .toList();
            List<RawDocument> replies = services.gather()
                    .replies(
                            routing.namespace().database(),
                            ReadTimes.at(services.gather().times().next(), requests),
                            operation);
            Checksum expected = sum(replies.subList(0, routing.shards().size()));
            Checksum stored = sum(replies.subList(routing.shards().size(), replies.size()));
            boolean valid = stored.outdated() == 0
                    ? stored.equals(expected)
                    : stored.entries() == expected.entries() && stored.keys() == expected.keys();
            results.put(
                    index.name(),
                    new BsonDocument("valid", BsonBoolean.valueOf(valid))
                            .append("entries", new BsonInt64(stored.entries()))
                            .append("expectedEntries", new BsonInt64(expected.entries()))
                            .append("outdatedEntries", new BsonInt64(stored.outdated())));
        }
        return results;
    }

    private static Checksum sum(List<RawDocument> replies) {
        return replies.stream().map(Checksum::parse).reduce(Checksum.NONE, Checksum::plus);
    }
}
