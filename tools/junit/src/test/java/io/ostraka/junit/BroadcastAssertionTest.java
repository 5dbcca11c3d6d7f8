package io.ostraka.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Updates;
import java.io.IOException;
import java.util.List;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@OstrakaTest
@Tag("cluster")
class BroadcastAssertionTest {
    private static void queryInEveryWay(MongoCollection<Document> orders, Bson filter) {
        orders.find(filter).first();
        orders.countDocuments(filter);
        orders.distinct("n", filter, Integer.class).first();
        orders.updateMany(filter, Updates.inc("n", 1));
        orders.findOneAndDelete(filter);
        orders.deleteOne(filter);
    }

    @Test
    void everyKindOfQueryIsChecked(TestCluster cluster) {
        for (Bson key : List.of(Indexes.hashed("customer"), Indexes.ascending("customer"))) {
            MongoCollection<Document> orders = cluster.shardCollection("orders", key);
            cluster.assertNoBroadcast(() -> {
                orders.insertOne(new Document("customer", 1));
                queryInEveryWay(orders, Filters.eq("customer", 1));
                queryInEveryWay(orders, Filters.in("customer", 1, 2, 3, 4, 5, 6));
                queryInEveryWay(cluster.database().getCollection("unsharded"), Filters.empty());
                orders.find().explain();
            });
            assertThat(cluster.broadcasts(() -> {
                        queryInEveryWay(orders, Filters.eq("status", "open"));
                        orders.estimatedDocumentCount();
                    }))
                    .map(text -> text.split(" ", 2)[0])
                    .containsExactly("find", "aggregate", "distinct", "update", "findAndModify", "delete", "count");
            orders.drop();
        }
    }

    @Test
    void failureShowsTheQueryOfAnotherClientAndTheReason(TestCluster cluster) {
        cluster.shardCollection("orders", Indexes.hashed("customer"));
        try (MongoClient application = MongoClients.create(cluster.uri())) {
            MongoCollection<Document> orders =
                    application.getDatabase(cluster.database().getName()).getCollection("orders");
            assertThatThrownBy(() -> cluster.assertNoBroadcast(
                            () -> orders.find(Filters.gt("customer", 7)).first()))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContainingAll(
                            "find on " + orders.getNamespace(), "{\"customer\": {\"$gt\": 7}}", "is hashed");
        }
    }

    @Test
    void joinsAndViewsAreChecked(TestCluster cluster) {
        cluster.shardCollection("orders", Indexes.hashed("customer")).insertOne(new Document("customer", 1));
        MongoCollection<Document> customers = cluster.database().getCollection("customers");
        customers.insertOne(new Document("_id", 1));
        cluster.database().createView("open", "orders", List.of(Aggregates.match(Filters.eq("status", "open"))));
        MongoCollection<Document> view = cluster.database().getCollection("open");

        cluster.assertNoBroadcast(() -> {
            view.find(Filters.eq("customer", 1)).first();
            customers
                    .aggregate(List.of(Aggregates.lookup("orders", "_id", "customer", "orders")))
                    .first();
        });
        assertThat(cluster.broadcasts(() -> view.find().first())).hasSize(1);
        assertThat(cluster.broadcasts(() -> customers
                        .aggregate(List.of(Aggregates.lookup("orders", "_id", "payer", "orders")))
                        .first()))
                .isNotEmpty();
    }

    @Test
    void exceptionsOfTheBlockPropagate(TestCluster cluster) {
        IOException failure = new IOException();
        assertThatThrownBy(() -> cluster.assertNoBroadcast(() -> {
                    throw failure;
                }))
                .isSameAs(failure);
    }
}
