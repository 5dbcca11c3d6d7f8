package io.ostraka.bench.compare;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.Updates;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** The five transactions of TPC-C in their usual mix, on smaller tables that are sharded by warehouse. Not a TPC result. Thread-safe. */
@NullMarked
final class OrderEntry {
    private static final int WAREHOUSES = 24;
    private static final int DISTRICTS = 10;
    private static final int CUSTOMERS = 100;
    private static final int ITEMS = 2_000;

    private final Deployment on;

    OrderEntry(Deployment on) {
        this.on = on;
        create("warehouse", "{w: 1}", 1, _ -> "paid: 0");
        create("district", "{w: 1, d: 1}", DISTRICTS, i -> "d: " + i + ", paid: 0, orders: 0");
        create(
                "customer",
                "{w: 1, d: 1, c: 1}",
                DISTRICTS * CUSTOMERS,
                i -> "d: " + i % DISTRICTS + ", c: " + i / DISTRICTS + ", paid: 0, note: '" + "x".repeat(300) + "'");
        create(
                "stock",
                "{w: 1, i: 1}",
                ITEMS,
                i -> "i: " + i + ", quantity: " + (10 + i % 90) + ", price: " + (1 + i % 100));
        create("history", "{w: 1}", 0, _ -> "");
        create("sale", "{w: 1, d: 1, open: 1, o: 1}", 0, _ -> "");
        Stream.of("{w: 1, d: 1, c: 1, o: 1}", "{w: 1, d: 1, o: 1}")
                .forEach(key -> table("sale").createIndex(Document.parse(key)));
    }

    private void create(String name, String index, int perWarehouse, IntFunction<String> fields) {
        table(name).createIndex(Document.parse(index));
        if (on.sharded()) {
            on.admin("{shardCollection: 'bench." + name + "', key: {w: 1}}");
            for (int shard = 1; shard < 3; shard++) {
                on.admin("{moveRange: 'bench." + name + "', min: {w: " + shard * WAREHOUSES / 3
                        + "}, max: {w: {$maxKey: 1}}, toShard: 'shard" + shard + "'}");
            }
        }
        var _ = on.fill(
                name,
                WAREHOUSES * perWarehouse,
                i -> RawBsonDocument.parse(
                        "{_id: " + i + ", w: " + i % WAREHOUSES + ", " + fields.apply(i / WAREHOUSES) + "}"));
    }

    private MongoCollection<Document> table(String name) {
        return on.collection(name).withDocumentClass(Document.class);
    }

    void perform(RandomGenerator random) {
        int kind = random.nextInt(100);
        long seed = random.nextLong();
        try (ClientSession session = on.client().startSession()) {
            session.withTransaction(() -> {
                Terminal terminal = new Terminal(session, new SplittableRandom(seed));
                if (kind < 45) {
                    terminal.newOrder();
                } else if (kind < 88) {
                    terminal.payment();
                } else if (kind < 92) {
                    terminal.orderStatus();
                } else if (kind < 96) {
                    terminal.delivery();
                } else {
                    terminal.stockLevel();
                }
                return true;
            });
        }
    }

    /** Throws unless all tables agree on the payments and orders. */
    void check() {
        Stream.of("warehouse", "district", "customer")
                .forEach(name -> Answers.checkEqual(name, sum(name, "paid"), sum("history", "paid")));
        Answers.checkEqual("orders", sum("district", "orders"), table("sale").countDocuments());
    }

    private long sum(String name, String field) {
        return table(name).find().into(new ArrayList<>()).stream()
                .mapToLong(row -> row.getInteger(field))
                .sum();
    }

    private final class Terminal {
        private final ClientSession session;
        private final RandomGenerator random;
        private final int home;
        private final Document district;
        private final Document customer;

        Terminal(ClientSession session, RandomGenerator random) {
            this.session = session;
            this.random = random;
            home = random.nextInt(WAREHOUSES);
            district = new Document("w", home).append("d", random.nextInt(DISTRICTS));
            customer = new Document(district).append("c", random.nextInt(CUSTOMERS));
        }

        private int warehouse(int remotePercent) {
            return random.nextInt(100) < remotePercent ? random.nextInt(WAREHOUSES) : home;
        }

        private Document add(String name, Document key, String field, int amount) {
            return Objects.requireNonNull(table(name).findOneAndUpdate(session, key, Updates.inc(field, amount)));
        }

        void newOrder() {
            int number = add("district", district, "orders", 1).getInteger("orders");
            Objects.requireNonNull(table("customer").find(session, customer).first());
            List<Integer> items =
                    random.ints(random.nextInt(5, 16), 0, ITEMS).boxed().toList();
            int total = items.stream()
                    .mapToInt(item -> add("stock", new Document("w", warehouse(1)).append("i", item), "quantity", -1)
                            .getInteger("price"))
                    .sum();
            table("sale")
                    .insertOne(
                            session,
                            new Document(customer)
                                    .append("o", number)
                                    .append("open", true)
                                    .append("items", items)
                                    .append("total", total));
        }

        void payment() {
            int amount = random.nextInt(1, 500);
            var _ = add("warehouse", new Document("w", home), "paid", amount);
            var _ = add("district", district, "paid", amount);
            var _ = add("customer", new Document(customer).append("w", warehouse(15)), "paid", amount);
            table("history").insertOne(session, new Document(customer).append("paid", amount));
        }

        void orderStatus() {
            Objects.requireNonNull(table("customer").find(session, customer).first());
            var _ = table("sale")
                    .find(session, customer)
                    .sort(new Document("o", -1))
                    .first();
        }

        void delivery() {
            for (int d = 0; d < DISTRICTS; d++) {
                Document key = new Document("w", home).append("d", d);
                Document oldest = table("sale")
                        .findOneAndUpdate(
                                session,
                                new Document(key).append("open", true),
                                Updates.set("open", false),
                                new FindOneAndUpdateOptions().sort(new Document("o", 1)));
                if (oldest != null) {
                    var _ = add("customer", key.append("c", oldest.get("c")), "owed", oldest.getInteger("total"));
                }
            }
        }

        void stockLevel() {
            List<Integer> items = new ArrayList<>();
            table("sale")
                    .find(session, district)
                    .sort(new Document("o", -1))
                    .limit(20)
                    .forEach(sale -> items.addAll(sale.getList("items", Integer.class)));
            var _ = table("stock")
                    .countDocuments(
                            session,
                            Filters.and(Filters.eq("w", home), Filters.in("i", items), Filters.lt("quantity", 15)));
        }
    }
}
