package io.ostraka.acceptance.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.lucene.queryparser.classic.ParseException;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares random searches with plain Lucene. */
@Tag("scaled")
class SearchGeneratorTest {
    private static final long SEED = TestSize.seed(1);
    private static final List<Integer> BOUNDARIES = List.of(2, 7, 8, 15);
    private static EmbeddedCluster cluster;
    private static MongoClient client;

    private final Random random = new Random(SEED);

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(3));
        client = MongoClients.create(cluster.connectionString());
        new Admin(client).run("{balancerStop: 1}");
        new Admin(client).run("{enableSharding: 'd', primaryShard: 'shard0'}");
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    private static MongoCollection<Document> load(String name, Shop shop) {
        MongoCollection<Document> collection = client.getDatabase("d").getCollection(name);
        collection.insertMany(shop.products);
        collection.createSearchIndex(shop.definition);
        Corpus.awaitReady(collection);
        return collection;
    }

    @Test
    void oneShardHasLucenesResultsAndScores() throws IOException, ParseException {
        for (int round = 0; round < TestSize.of(1, 12); round++) {
            Shop shop = new Shop(random, round % 3 == 2 ? 5_000 : 150);
            MongoCollection<Document> collection = load("single" + round, shop);
            PlainLucene lucene = new PlainLucene(shop);
            for (int i = 0; i < TestSize.of(80, 200); i++) {
                LuceneOperators.Drawn drawn = new LuceneOperators(shop, random).draw(2);
                String what = "seed " + SEED + ": " + drawn.operator().toJson();
                Map<Integer, Float> expected = lucene.search(drawn.query());
                List<Document> found = collection
                        .aggregate(List.of(
                                new Document("$search", drawn.operator()),
                                Document.parse("{$project: {score: {$meta: 'searchScore'}}}")))
                        .into(new ArrayList<>());
                assertThat(ids(found).stream().sorted().toList())
                        .as(what)
                        .isEqualTo(expected.keySet().stream().sorted().toList());
                assertThat(found)
                        .as(what)
                        .isSortedAccordingTo(Comparator.comparingDouble(hit -> -hit.getDouble("score")));
                found.forEach(hit -> assertThat(hit.getDouble("score"))
                        .as(what)
                        .isCloseTo(expected.get(hit.getInteger("_id")).doubleValue(), withinPercentage(0.001)));
            }
        }
    }

    @Test
    void threeShardsAgreeOnFacetsAndPagesWhileDataMoves() throws IOException, ParseException {
        Shop shop = new Shop(random, TestSize.of(200, 5_000));
        MongoCollection<Document> collection = load("moving", shop);
        PlainLucene lucene = new PlainLucene(shop);
        Admin admin = new Admin(client);
        for (String command : List.of(
                "{shardCollection: 'd.moving', key: {_id: 1}}",
                "{moveRange: 'd.moving', min: {_id: 60}, max: {_id: MaxKey}, toShard: 'shard1'}",
                "{moveRange: 'd.moving', min: {_id: 130}, max: {_id: MaxKey}, toShard: 'shard2'}",
                "{moveRange: 'd.moving', min: {_id: 20}, max: {_id: 60}, toShard: 'shard2'}",
                "{reshardCollection: 'd.moving', key: {group: 'hashed'}}")) {
            List<Check> checks = new ArrayList<>();
            for (int i = 0; i < TestSize.of(3, 20); i++) {
                checks.add(new Check(collection, shop, lucene));
            }
            CompletableFuture<Document> moving = CompletableFuture.supplyAsync(() -> admin.run(command));
            do {
                new Check(collection, shop, lucene).finish();
            } while (!moving.isDone());
            assertThat(moving).isCompleted();
            checks.forEach(Check::finish);
        }
    }

    private static List<Integer> ids(List<Document> documents) {
        return documents.stream().map(document -> document.getInteger("_id")).toList();
    }

    /** One sorted search. It reads its first page at once, and the others later with that page's token. */
    private final class Check {
        private final MongoCollection<Document> collection;
        private final Document operator;
        private final List<Document> matches;
        private final int direction = random.nextBoolean() ? 1 : -1;
        private final int pageSize;
        private final List<Document> read = new ArrayList<>();

        Check(MongoCollection<Document> collection, Shop shop, PlainLucene lucene) throws IOException, ParseException {
            this.collection = collection;
            LuceneOperators.Drawn drawn = new LuceneOperators(shop, random).draw(1);
            operator = drawn.operator();
            matches = lucene.search(drawn.query()).keySet().stream()
                    .map(shop.products::get)
                    .sorted(by("tag", -direction, (Object tag) -> (String) tag)
                            .thenComparing(by("price", direction, (Object price) -> ((Number) price).doubleValue()))
                            .thenComparingInt(product -> product.getInteger("_id")))
                    .toList();
            pageSize = 1 + matches.size() / 3;
            read.addAll(page("searchAfter"));
        }

        private static <T extends Comparable<T>> Comparator<Document> by(
                String path, int direction, Function<Object, T> cast) {
            Comparator<T> ascending = Comparator.nullsFirst(Comparator.<T>naturalOrder());
            Comparator<T> order = direction > 0 ? ascending : ascending.reversed();
            return Comparator.comparing(
                    product -> Shop.values(product, path).stream()
                            .map(cast)
                            .min(order)
                            .orElse(null),
                    order);
        }

        private List<Document> page(String option) {
            Document search =
                    new Document(operator).append("sort", new Document("tag", -direction).append("price", direction));
            if (!read.isEmpty()) {
                search.put(option, read.getLast().getString("token"));
            }
            return collection
                    .aggregate(List.of(
                            new Document("$search", search),
                            new Document("$limit", pageSize),
                            Document.parse("{$project: {token: {$meta: 'searchSequenceToken'}}}")))
                    .into(new ArrayList<>());
        }

        void finish() {
            String what = "seed " + SEED + ": " + operator.toJson();
            for (int page = 0; page < 3; page++) {
                read.addAll(page("searchAfter"));
            }
            assertThat(ids(read)).as(what).isEqualTo(ids(matches));
            assertThat(ids(page("searchBefore")))
                    .as(what)
                    .isEqualTo(ids(matches).reversed().stream()
                            .skip(1)
                            .limit(pageSize)
                            .toList());

            Document facets = Document.parse("{tags: {type: 'string', path: 'tag', numBuckets: 3},"
                    + " prices: {type: 'number', path: 'price', boundaries: " + BOUNDARIES + "}}");
            Document counting = new Document("facet", new Document("operator", operator).append("facets", facets));
            assertThat(collection
                            .aggregate(List.of(new Document("$searchMeta", counting)))
                            .first())
                    .as(what)
                    .isEqualTo(new Document("count", new Document("lowerBound", (long) matches.size()))
                            .append("facet", new Document("tags", tags()).append("prices", prices())));
        }

        private Document tags() {
            return new Document(
                    "buckets",
                    Shop.TAGS.stream()
                            .sorted()
                            .map(tag -> bucket(tag, "tag", tag::equals))
                            .filter(bucket -> bucket.getLong("count") > 0)
                            .sorted(Comparator.comparingLong(bucket -> -bucket.getLong("count")))
                            .limit(3)
                            .toList());
        }

        private Document prices() {
            return new Document(
                    "buckets",
                    IntStream.range(1, BOUNDARIES.size())
                            .mapToObj(i -> bucket(
                                    BOUNDARIES.get(i - 1),
                                    "price",
                                    value -> value instanceof Number price
                                            && price.doubleValue() >= BOUNDARIES.get(i - 1)
                                            && price.doubleValue() < BOUNDARIES.get(i)))
                            .toList());
        }

        private Document bucket(Object name, String path, Predicate<Object> holds) {
            return new Document("_id", name)
                    .append(
                            "count",
                            matches.stream()
                                    .filter(product ->
                                            Shop.values(product, path).stream().anyMatch(holds))
                                    .count());
        }
    }
}
