package io.ostraka.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.annotation.Id;
import org.springframework.data.annotation.Version;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;
import org.springframework.data.geo.Distance;
import org.springframework.data.geo.GeoResults;
import org.springframework.data.geo.Metrics;
import org.springframework.data.geo.Point;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.BulkOperations;
import org.springframework.data.mongodb.core.CollectionOptions;
import org.springframework.data.mongodb.core.MongoJsonSchemaCreator;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.geo.GeoJsonPoint;
import org.springframework.data.mongodb.core.index.GeoSpatialIndexType;
import org.springframework.data.mongodb.core.index.GeoSpatialIndexed;
import org.springframework.data.mongodb.core.index.IndexResolver;
import org.springframework.data.mongodb.core.index.Indexed;
import org.springframework.data.mongodb.core.index.TextIndexed;
import org.springframework.data.mongodb.core.mapping.Document;
import org.springframework.data.mongodb.core.mapping.Sharded;
import org.springframework.data.mongodb.core.mapping.TimeSeries;
import org.springframework.data.mongodb.core.query.Query;
import org.springframework.data.mongodb.core.query.TextCriteria;
import org.springframework.data.mongodb.core.query.Update;
import org.springframework.data.mongodb.gridfs.GridFsTemplate;
import org.springframework.data.mongodb.repository.Aggregation;
import org.springframework.data.mongodb.repository.MongoRepository;
import org.springframework.data.mongodb.repository.support.MongoRepositoryFactory;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring Data MongoDB's repositories, template, transactions and GridFS work through a router. */
@Timeout(300)
class SpringDataTest {
    @Sharded(shardKey = "city", immutableKey = true)
    @Document
    record Shop(
            @Id String id,
            String city,
            @TextIndexed String name,
            @Indexed int stock,

            @GeoSpatialIndexed(type = GeoSpatialIndexType.GEO_2DSPHERE)
            GeoJsonPoint location,

            @Version Long version) {}

    @Document
    record Account(@Id String id, @Indexed(unique = true) String email, int balance) {}

    @TimeSeries(timeField = "time", metaField = "sensor")
    record Sample(Instant time, String sensor, double value) {}

    interface Shops extends MongoRepository<Shop, String> {
        Page<Shop> findByStockGreaterThan(int stock, Pageable page);

        List<Shop> findByNameContainingIgnoreCase(String part);

        List<Shop> findAllBy(TextCriteria text);

        GeoResults<Shop> findByLocationNear(Point point, Distance distance);

        @Aggregation("{$group: {_id: null, total: {$sum: '$stock'}}}")
        long totalStock();

        long deleteByCity(String city);
    }

    private static EmbeddedCluster cluster;
    private static MongoClient client;
    private static MongoTemplate template;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT);
        client = MongoClients.create(cluster.connectionString());
        template = new MongoTemplate(client, "spring");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void repositoryQueriesAShardedCollection() {
        shard("shop", "city");
        createIndexes(Shop.class);
        Shops shops = new MongoRepositoryFactory(template).getRepository(Shops.class);
        shops.saveAll(IntStream.range(0, 20)
                .mapToObj(i -> new Shop(
                        "s" + i, "city" + i % 10, i == 7 ? "Green teas" : "Coffee", i, new GeoJsonPoint(i, 0), null))
                .toList());

        Page<Shop> page = shops.findByStockGreaterThan(
                9, PageRequest.of(1, 3, Sort.by("stock").descending()));
        assertThat(page.getTotalElements()).isEqualTo(10);
        assertThat(page.getContent()).extracting(Shop::stock).containsExactly(16, 15, 14);
        assertThat(shops.findByNameContainingIgnoreCase("GREEN"))
                .extracting(Shop::id)
                .containsExactly("s7");
        assertThat(shops.findAllBy(TextCriteria.forDefaultLanguage().matching("tea")))
                .extracting(Shop::id)
                .containsExactly("s7");
        assertThat(shops.findByLocationNear(new Point(3.1, 0), new Distance(150, Metrics.KILOMETERS))
                        .getContent())
                .extracting(result -> result.getContent().id())
                .containsExactly("s3", "s4", "s2");
        assertThat(shops.totalStock()).isEqualTo(190);

        Shop loaded = shops.findById("s1").orElseThrow();
        assertThat(shops.save(loaded).version()).isEqualTo(1);
        assertThatThrownBy(() -> shops.save(loaded)).isInstanceOf(OptimisticLockingFailureException.class);
        assertThat(shops.deleteByCity("city1")).isEqualTo(2);
    }

    @Test
    void transactionsCommitAndRollBack() {
        template.createCollection(
                Account.class,
                CollectionOptions.empty()
                        .schema(MongoJsonSchemaCreator.create(template.getConverter())
                                .createSchemaFor(Account.class))
                        .warnOnValidationError());
        createIndexes(Account.class);
        TransactionTemplate transaction =
                new TransactionTemplate(new MongoTransactionManager(template.getMongoDatabaseFactory()));
        transaction.executeWithoutResult(_ -> template.insert(new Account("a", "a@example.org", 10)));
        assertThatThrownBy(() -> transaction.executeWithoutResult(_ -> {
                    template.updateMulti(new Query(), new Update().inc("balance", 5), Account.class);
                    template.insert(new Account("b", "a@example.org", 0));
                }))
                .isInstanceOf(DuplicateKeyException.class);
        assertThat(template.findAll(Account.class)).containsExactly(new Account("a", "a@example.org", 10));
        assertThat(template.indexOps(Account.class).getIndexInfo())
                .anyMatch(index -> index.isUnique() && index.getName().equals("email"));
    }

    @Test
    void timeSeriesAcceptsBulkWrites() {
        template.createCollection(Sample.class);
        List<Sample> samples = IntStream.range(0, 5)
                .mapToObj(i -> new Sample(Instant.ofEpochSecond(i), "s", i))
                .toList();
        template.bulkOps(BulkOperations.BulkMode.UNORDERED, Sample.class)
                .insert(samples)
                .execute();
        assertThat(template.find(new Query().with(Sort.by("time")), Sample.class))
                .isEqualTo(samples);
    }

    @Test
    void gridFsStoresFilesInHashedChunks() throws IOException {
        shard("fs.chunks", "files_id");
        GridFsTemplate files = new GridFsTemplate(template.getMongoDatabaseFactory(), template.getConverter());
        byte[] content = new byte[600_000];
        new Random(1).nextBytes(content);
        files.store(new ByteArrayInputStream(content), "file.bin");
        assertThat(files.getResource("file.bin").getContentAsByteArray()).isEqualTo(content);
    }

    private static void shard(String collection, String field) {
        client.getDatabase("admin")
                .runCommand(BsonDocument.parse(
                        "{shardCollection: 'spring." + collection + "', key: {" + field + ": 'hashed'}}"));
    }

    private static void createIndexes(Class<?> type) {
        IndexResolver.create(template.getConverter().getMappingContext())
                .resolveIndexFor(type)
                .forEach(template.indexOps(type)::createIndex);
    }
}
