package io.ostraka.lab.live;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.EstimatedDocumentCountOptions;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.input.ColocatedCollections;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.LogReader;
import io.ostraka.lab.input.MultikeyIndexes;
import io.ostraka.lab.input.Views;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.Product;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads a database from a running Ostraka or MongoDB deployment. It sends only read commands. */
@NullMarked
public final class LiveSource implements AutoCloseable {
    /** MongoDB's {@code $sample} sorts the whole collection unless it selects less than this share. */
    private static final double RANDOM_CURSOR_SHARE = 0.05;

    /** A profile with fewer fast operations is too short, or has recorded only slow ones. */
    private static final int MIN_FAST_OPERATIONS = 100;

    private static final int FAST_MILLIS = 20;

    private final MongoClient client;
    private final MongoDatabase database;

    private final Diagnostics diagnostics;

    public LiveSource(ConnectionString uri, Optional<SSLContext> tls, String databaseName, Diagnostics diagnostics) {
        this.diagnostics = diagnostics;
        client = MongoClients.create(MongoClientSettings.builder()
                .applicationName("ostraka lab")
                .applyToClusterSettings(cluster -> cluster.serverSelectionTimeout(10, TimeUnit.SECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(30, TimeUnit.MINUTES))
                .applyConnectionString(uri)
                .applyToSslSettings(
                        ssl -> tls.ifPresent(context -> ssl.enabled(true).context(context)))
                .build());
        database = client.getDatabase(databaseName);
    }

    public Product product() {
        return database.runCommand(new Document("buildInfo", 1)).containsKey("ostraka")
                ? Product.OSTRAKA
                : Product.MONGODB;
    }

    /** Returns the number of shards, unless the deployment has fewer than two or does not reveal them. */
    public Optional<Integer> shards() {
        try {
            return Optional.of((int)
                            client.getDatabase("config").getCollection("shards").countDocuments())
                    .filter(count -> count > 1);
        } catch (MongoCommandException e) {
            diagnostics.note("Could not read config.shards (" + e.getErrorCodeName() + "); pass --shards.");
            return Optional.empty();
        }
    }

    /** Lists the collections, without views and system collections. */
    public List<CollectionInfo> collections() {
        return database
                .listCollections()
                .filter(new Document("type", new Document("$ne", "view")))
                .map(listed -> listed.getString("name"))
                .into(new TreeSet<>())
                .stream()
                .filter(name -> !name.startsWith("system."))
                .map(name -> metadata(new Namespace(database.getName(), name)))
                .toList();
    }

    public Views views() {
        return Views.of(database.listCollections(BsonDocument.class).filter(new Document("type", "view")));
    }

    /** Returns the latest inserts by collection. */
    public RecentInserts recentInserts(List<CollectionInfo> collections) {
        return RecentInserts.read(database, collections, diagnostics);
    }

    public CollectionInfo metadata(Namespace namespace) {
        BsonDocument listed = database.listCollections(BsonDocument.class)
                .filter(new Document("name", namespace.collection()))
                .first();
        if (listed == null) {
            throw new LabException("collection " + namespace + " does not exist");
        }
        BsonDocument options = listed.getDocument("options", new BsonDocument());
        if (options.containsKey("viewOn")) {
            throw new LabException(namespace + " is a view; analyze its collection, "
                    + options.getString("viewOn").getValue());
        }
        List<BsonDocument> indexes = database.getCollection(namespace.collection())
                .listIndexes(BsonDocument.class)
                .into(new ArrayList<>());
        Optional<ShardKey> key = currentKey(namespace, options.getDocument("timeseries", new BsonDocument()));
        MongoCollection<BsonDocument> catalog =
                client.getDatabase("config").getCollection("collections", BsonDocument.class);
        List<String> colocated = key.isEmpty()
                ? List.of()
                : ColocatedCollections.of(
                        namespace, filter -> catalog.find(filter).into(new ArrayList<>()));
        Document optedOut = new Document("_id", namespace.toString()).append(IdHash.OPTION, false);
        return new CollectionInfo(
                namespace,
                indexes,
                options,
                key,
                hasZones(colocated.isEmpty() ? storedNames(namespace) : colocated),
                colocated,
                key.isPresent() && catalog.find(optedOut).first() != null);
    }

    private boolean hasZones(List<String> namespaces) {
        try {
            return client.getDatabase("config")
                            .getCollection("tags")
                            .find(new Document("ns", new Document("$in", namespaces)))
                            .first()
                    != null;
        } catch (MongoCommandException e) {
            diagnostics.note("Could not read config.tags (" + e.getErrorCodeName()
                    + "). The commands assume that there are no zones.");
            return false;
        }
    }

    private static List<String> storedNames(Namespace namespace) {
        return List.of(namespace.toString(), namespace.database() + ".system.buckets." + namespace.collection());
    }

    private Optional<ShardKey> currentKey(Namespace namespace, BsonDocument timeSeries) {
        List<String> names = storedNames(namespace);
        try {
            return Optional.ofNullable(client.getDatabase("config")
                            .getCollection("collections", BsonDocument.class)
                            .find(new Document("_id", new Document("$in", names)))
                            .first())
                    .filter(entry -> entry.isDocument("key") && !BsonBoolean.TRUE.equals(entry.get("unsplittable")))
                    .map(entry -> ShardKey.parse(
                            entry.getString("_id").getValue().equals(names.getFirst())
                                    ? entry.getDocument("key")
                                    : measurementKey(entry.getDocument("key"), timeSeries)));
        } catch (MongoCommandException e) {
            diagnostics.note("Could not read config.collections (" + e.getErrorCodeName()
                    + "). If the collection is sharded, pass --current-key.");
            return Optional.empty();
        }
    }

    /** Translates the key of MongoDB's bucket collection to the fields of the measurements. */
    private static BsonDocument measurementKey(BsonDocument bucketKey, BsonDocument timeSeries) {
        BsonDocument key = new BsonDocument();
        bucketKey.forEach((field, kind) -> key.put(
                field.startsWith("meta")
                        ? timeSeries.getString("metaField").getValue() + field.substring("meta".length())
                        : timeSeries.getString("timeField").getValue(),
                kind));
        return key;
    }

    /** Samples a collection, and returns nothing if it has fewer than two documents. */
    public Optional<Sample> documents(CollectionInfo info, DocumentSampler sampler, ProgressListener progress) {
        int sampleSize = sampler.size();
        MongoCollection<RawBsonDocument> collection =
                database.getCollection(info.namespace().collection(), RawBsonDocument.class);
        long total = collection.estimatedDocumentCount(
                new EstimatedDocumentCountOptions().comment(Operation.ANALYSIS_COMMENT));
        double share = (double) sampleSize / Math.max(1, total);
        boolean random = share < RANDOM_CURSOR_SHARE;
        List<Document> pipeline = new ArrayList<>();
        if (share < 1) {
            pipeline.add(
                    random
                            ? new Document("$sample", new Document("size", sampleSize))
                            : new Document("$match", new Document("$sampleRate", share)));
            diagnostics.note("Only the sampled documents and the indexes were searched for arrays.");
        }

        collection.aggregate(pipeline).comment(Operation.ANALYSIS_COMMENT).forEach(document -> {
            byte[] bytes = new byte[document.getByteBuffer().remaining()];
            document.getByteBuffer().get(bytes);
            sampler.add(RawDocument.of(bytes));
            progress.update("Sampling documents", sampler.seen(), Math.min(total, sampleSize));
        });
        MultikeyIndexes.check(this::replyTo, info, sampler, diagnostics);
        return sampler.tryFinish(
                share < 1 ? total : sampler.seen(), !random && info.currentKey().isEmpty());
    }

    private BsonDocument replyTo(Document command) {
        try {
            return database.runCommand(command, database.getReadPreference(), BsonDocument.class);
        } catch (MongoCommandException e) {
            return e.getResponse();
        }
    }

    /** Reads the query analyzer's samples, or the profiler's entries if there are no samples or it shows joins and fast operations. */
    public void queries(List<CollectionInfo> collections, LogReader reader) {
        MongoCollection<BsonDocument> profile = database.getCollection("system.profile", BsonDocument.class);
        List<String> names = new ArrayList<>(views().options().keySet());
        collections.forEach(each -> names.add(each.namespace().collection()));
        boolean showsJoins =
                holds(profile, new Document("command.pipeline.$lookup.from", new Document("$in", names)), 1);
        long sampled = 0;
        if (!showsJoins
                || holds(profile, requestsToShards(collections), 1)
                || !holds(profile, new Document("millis", new Document("$lt", FAST_MILLIS)), MIN_FAST_OPERATIONS)) {
            for (CollectionInfo collection : collections) {
                sampled += read(
                        "$listSampledQueries",
                        client.getDatabase("admin")
                                .aggregate(
                                        List.of(new Document(
                                                "$listSampledQueries",
                                                new Document(
                                                        "namespace",
                                                        collection.namespace().toString()))),
                                        BsonDocument.class)
                                .comment(Operation.ANALYSIS_COMMENT),
                        reader::add);
            }
        }
        if (sampled == 0) {
            var _ = read("system.profile", profile.find().comment(Operation.ANALYSIS_COMMENT), reader::add);
        } else {
            diagnostics.note(
                    "Sampled queries do not show transactions, which joins colocation would keep on one shard, or how busy each collection is. Pass a log with --queries to count these.");
        }
    }

    /** Matches the entries for sharded collections, of which one shard's profile is a biased sample. */
    private static Document requestsToShards(List<CollectionInfo> collections) {
        List<String> sharded = collections.stream()
                .filter(each -> each.currentKey().isPresent())
                .map(each -> each.namespace().toString())
                .toList();
        return new Document("ns", new Document("$in", sharded))
                .append("command.databaseVersion", new Document("$exists", false));
    }

    private boolean holds(MongoCollection<BsonDocument> profile, Document filter, int entries) {
        return read("system.profile", profile.find(filter).limit(entries).comment(Operation.ANALYSIS_COMMENT), _ -> {})
                == entries;
    }

    private long read(String source, Iterable<BsonDocument> records, Consumer<BsonDocument> consumer) {
        AtomicLong count = new AtomicLong();
        try {
            records.forEach(record -> {
                count.incrementAndGet();
                diagnostics.attempt(() -> source, () -> consumer.accept(record));
            });
        } catch (MongoCommandException e) {
            diagnostics.note("Could not read queries from " + source + " (" + e.getErrorCodeName() + ").");
        }
        return count.get();
    }

    @Override
    public void close() {
        client.close();
    }
}
