package io.ostraka.lab.live;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.input.Diagnostics;
import io.ostraka.lab.input.DocumentSampler;
import io.ostraka.lab.input.QuerySampler;
import io.ostraka.lab.model.CollectionInfo;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Reads a collection from a running Ostraka or MongoDB deployment. It sends only read commands. */
@NullMarked
public final class LiveSource implements AutoCloseable {
    /** MongoDB's {@code $sample} sorts the whole collection unless it selects less than this share. */
    private static final double RANDOM_CURSOR_SHARE = 0.05;

    private final MongoClient client;
    private final MongoDatabase database;
    private final Namespace namespace;
    private final Diagnostics diagnostics;

    public LiveSource(ConnectionString uri, Namespace namespace, Diagnostics diagnostics) {
        this.namespace = namespace;
        this.diagnostics = diagnostics;
        client = MongoClients.create(MongoClientSettings.builder()
                .applicationName("ostraka lab")
                .applyToClusterSettings(cluster -> cluster.serverSelectionTimeout(10, TimeUnit.SECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(30, TimeUnit.MINUTES))
                .applyConnectionString(uri)
                .build());
        database = client.getDatabase(namespace.database());
    }

    public CollectionInfo metadata() {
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
        return new CollectionInfo(
                namespace, indexes, options, currentKey(options.getDocument("timeseries", new BsonDocument())));
    }

    private Optional<ShardKey> currentKey(BsonDocument timeSeries) {
        List<String> names =
                List.of(namespace.toString(), namespace.database() + ".system.buckets." + namespace.collection());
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

    public Sample documents(int sampleSize, boolean sharded, ProgressListener progress) {
        MongoCollection<RawBsonDocument> collection =
                database.getCollection(namespace.collection(), RawBsonDocument.class);
        long total = collection.estimatedDocumentCount();
        double share = (double) sampleSize / Math.max(1, total);
        boolean random = share < RANDOM_CURSOR_SHARE;
        List<Document> pipeline = new ArrayList<>();
        if (share < 1) {
            pipeline.add(
                    random
                            ? new Document("$sample", new Document("size", sampleSize))
                            : new Document("$match", new Document("$sampleRate", share)));
            diagnostics.note("Only the sampled documents were searched for arrays.");
        }
        DocumentSampler sampler = new DocumentSampler(sampleSize);
        collection.aggregate(pipeline).forEach(document -> {
            byte[] bytes = new byte[document.getByteBuffer().remaining()];
            document.getByteBuffer().get(bytes);
            sampler.add(RawDocument.of(bytes));
            progress.update("Sampling documents", sampler.seen(), Math.min(total, sampleSize));
        });
        return sampler.finish(namespace.toString(), share < 1 ? total : sampler.seen(), !random && !sharded);
    }

    /** Reads the query analyzer's samples or, if there are none, the profiler's entries. */
    public void queries(QuerySampler sampler) {
        read(
                "$listSampledQueries",
                client.getDatabase("admin")
                        .aggregate(
                                List.of(new Document(
                                        "$listSampledQueries", new Document("namespace", namespace.toString()))),
                                BsonDocument.class),
                sampler);
        if (sampler.total() == 0) {
            read(
                    "system.profile",
                    database.getCollection("system.profile", BsonDocument.class)
                            .find(new Document("ns", namespace.toString())),
                    sampler);
        }
    }

    private void read(String source, Iterable<BsonDocument> records, QuerySampler sampler) {
        try {
            records.forEach(record -> diagnostics.attempt(() -> source, () -> sampler.add(record)));
        } catch (MongoCommandException e) {
            diagnostics.note("Could not read queries from " + source + " (" + e.getErrorCodeName() + ").");
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
