package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import io.ostraka.junit.OstrakaTest;
import io.ostraka.junit.TestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest
@OstrakaTest(shards = 2, members = 3, database = "shop")
class OrderRepositoryTest {
    @Autowired
    OrderRepository orders;

    @DynamicPropertySource
    static void connect(DynamicPropertyRegistry properties) {
        properties.add("spring.mongodb.uri", () -> TestCluster.uriFor(OrderRepositoryTest.class));
    }

    @BeforeEach
    void shardOrders(TestCluster cluster) {
        cluster.shardCollection("orders", Indexes.hashed("customer"));
        orders.insert(new Order("1", "ada", "open"));
    }

    @Test
    void payingAnOrderIsTargeted(TestCluster cluster) {
        Order paid = new Order("1", "ada", "paid");
        cluster.assertNoBroadcast(() -> {
            orders.save(paid);
            assertThat(orders.findByCustomer("ada")).containsExactly(paid);
        });
    }

    @Test
    void searchingByStatusIsBroadcast(TestCluster cluster) {
        assertThat(cluster.broadcasts(() -> orders.findByStatus("open")))
                .singleElement()
                .asString()
                .contains("no condition on 'customer'");
    }

    @Test
    void ordersSurviveAMigrationAndFailovers(TestCluster cluster) {
        cluster.moveChunk("orders", Filters.eq("customer", "ada"), "shard1");
        cluster.partition(cluster.primary("shard1"));
        orders.insert(new Order("2", "ada", "open"));
        cluster.heal();
        cluster.stop(cluster.primary("shard1"));
        assertThat(orders.findByCustomer("ada")).hasSize(2);
    }
}
