package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.Document;

/** A collection with the documents {@code {_id: i, k: i, n: 0}} for 0 to 29, ten on each of three shards. */
record ThreeShards(MongoClient client, MongoDatabase database, MongoCollection<Document> things) {
    private static final AtomicInteger DATABASES = new AtomicInteger();

    static ThreeShards create(MongoClient client) {
        MongoDatabase database = client.getDatabase("three_shards_" + DATABASES.incrementAndGet());
        ThreeShards data = new ThreeShards(client, database, database.getCollection("things"));
        data.admin("{enableSharding: '@db', primaryShard: 'shard0'}");
        data.admin("{shardCollection: '@db.things', key: {k: 1}}");
        data.admin("{moveRange: '@db.things', min: {k: 10}, max: {k: 20}, toShard: 'shard1'}");
        data.admin("{moveRange: '@db.things', min: {k: 20}, max: {k: MaxKey}, toShard: 'shard2'}");
        data.things.insertMany(
                IntStream.range(0, 30).mapToObj(i -> document(i, i)).toList());
        return data;
    }

    static Document document(int id, int key) {
        return new Document("_id", id).append("k", key).append("n", 0);
    }

    Document admin(String command) {
        return new Admin(client).run(command.replace("@db", database.getName()));
    }

    void increment(ClientSession session, int... keys) {
        for (int key : keys) {
            assertThat(things.updateOne(session, Filters.eq("k", key), Updates.inc("n", 1))
                            .getModifiedCount())
                    .isOne();
        }
    }

    /** The keys of the documents that were incremented exactly once. */
    List<Integer> incremented() {
        return things.find(Filters.eq("n", 1))
                .sort(Sorts.ascending("k"))
                .map(document -> document.getInteger("k"))
                .into(new ArrayList<>());
    }

    static void failsWith(int code, boolean isTransient, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(MongoException.class, error -> {
            assertThat(error.getCode()).as("%s", error).isEqualTo(code);
            assertThat(error.hasErrorLabel("TransientTransactionError")).isEqualTo(isTransient);
        });
    }
}
