package io.ostraka.bench.soak;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.core.check.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Damages one tenant's orders, and checks that an undo has restored them. */
@NullMarked
final class Mistake {
    private static final int TENANT = 7;
    private static final List<Document> ORDERS = IntStream.range(0, 10_000)
            .mapToObj(id -> new Document("_id", id).append("tenant", id % 10).append("price", id + 1))
            .toList();

    private final MongoClient client;
    private final MongoCollection<Document> orders;

    Mistake(MongoClient client) {
        this.client = client;
        ProcessCluster.admin(client, "{shardCollection: 'soak.orders', key: {_id: 'hashed'}}");
        orders = client.getDatabase("soak").getCollection("orders");
        orders.insertMany(ORDERS);
    }

    /** Makes the mistake, and returns the options of {@code ostraka undo} that select it. */
    List<String> make() {
        String before = clusterTime(client);
        orders.updateMany(Filters.eq("tenant", TENANT), Updates.set("price", 0));
        orders.deleteMany(Filters.and(Filters.eq("tenant", TENANT), Filters.lt("_id", ORDERS.size() / 3)));
        Check.that(!isIntact(), "the mistake changes the orders");
        return List.of("--ns", "soak.orders", "--filter", "{tenant: " + TENANT + "}", "--time", before);
    }

    /** Returns the current cluster time as a value for the tools' {@code --time}. */
    static String clusterTime(MongoClient client) {
        BsonTimestamp time = ProcessCluster.admin(client, "{ping: 1}").get("operationTime", BsonTimestamp.class);
        return Integer.toUnsignedString(time.getTime()) + ":" + Integer.toUnsignedString(time.getInc());
    }

    boolean isIntact() {
        return orders.find()
                .sort(new Document("_id", 1))
                .into(new ArrayList<>())
                .equals(ORDERS);
    }
}
