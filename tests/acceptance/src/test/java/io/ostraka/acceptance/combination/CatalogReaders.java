package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;

/** Reads listings, statistics and the server's own consistency checks. */
final class CatalogReaders {
    private CatalogReaders() {}

    static void checkDatabases(Cluster cluster, Model model) {
        for (String database : Slot.ALL.stream().map(Slot::database).distinct().toList()) {
            Stream<String> collections = model.collections.keySet().stream()
                    .filter(slot -> slot.database().equals(database))
                    .map(Slot::name);
            Stream<String> views = model.views.stream()
                    .filter(slot -> slot.database().equals(database))
                    .map(Slot::viewName);
            assertThat(names(cluster.read(database, json("{listCollections: 1}")))
                            .filter(name -> !name.startsWith("system.")))
                    .as("the collections of %s", database)
                    .containsExactlyInAnyOrderElementsOf(
                            Stream.concat(collections, views).toList());
        }
        for (String shard : cluster.shards()) {
            cluster.eventually(
                    () -> assertThat(cluster.query(cluster.primary(shard), "admin", json("{serverStatus: 1}"))
                                    .getDocument("health")
                                    .getDocument("problems"))
                            .as("the problems of %s", shard)
                            .doesNotContainKeys("blockedWrites", "overload"));
        }
        if (cluster.hasRouters()) {
            assertThat(cluster.read("admin", json("{checkMetadataConsistency: 1, checkIndexes: true}")))
                    .as("inconsistencies")
                    .isEmpty();
        }
    }

    private static Stream<String> names(List<BsonDocument> listing) {
        return listing.stream().map(entry -> entry.getString("name").getValue());
    }

    static void checkCollection(Turn turn) {
        Cluster cluster = turn.cluster();
        CollectionModel collection = turn.collection();
        assertThat(names(cluster.read(turn.database(), json("{listIndexes: '%s'}", turn.name())))
                        .filter(name -> name.startsWith(IndexKind.NAME_PREFIX)))
                .as("the indexes of %s", turn.slot())
                .containsExactlyInAnyOrderElementsOf(
                        collection.indexes.stream().map(IndexKind::indexName).toList());
        assertThat(cluster.tracked(turn.slot())
                        .filter(entry -> !entry.getBoolean("unsplittable", BsonBoolean.FALSE)
                                .getValue())
                        .map(entry -> entry.getDocument("key")))
                .as("the shard key of %s", turn.slot())
                .isEqualTo(collection.shardKey);

        BsonDocument stats = cluster.query(turn.database(), json("{collStats: '%s'}", turn.name()));
        assertThat(Documents.integer(stats, "count")).as("%s", stats).isEqualTo(collection.size());
        // The size includes orphans.
        if (!cluster.hasRouters() || Documents.integer(stats, "numOrphanDocs") == 0) {
            assertThat(stats.getNumber("size").longValue())
                    .as("%s", stats)
                    .isEqualTo(Documents.bytes(collection.documents()));
        }
        assertValid(cluster.query(turn.database(), json("{validate: '%s'}", turn.name())));
    }

    static void assertValid(BsonDocument validation) {
        assertThat(validation).containsEntry("valid", BsonBoolean.TRUE);
    }
}
