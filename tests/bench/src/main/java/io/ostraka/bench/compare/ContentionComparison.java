package io.ostraka.bench.compare;

import com.mongodb.ServerAddress;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Measures point reads beside CPU-bound queries and idle connections. The sides take turns. */
@NullMarked
final class ContentionComparison {
    private static final int CONNECTIONS = 1_000;
    private static final int QUERIES = 50;
    private static final int ROUNDS = 3;
    private static final long PHASE_NANOS = 15_000_000_000L;
    private static final long THINK_NANOS = 2_000_000;
    private static final String SLOW =
            "{$expr: {$lt: [{$reduce: {input: {$range: [0, 20000]}, initialValue: '$_id', in: {$add: ['$$value', 1]}}}, 0]}}";

    private ContentionComparison() {}

    static void run(Deployment ours, Deployment theirs, int documents) throws IOException {
        for (Deployment side : List.of(ours, theirs)) {
            side.shardOrders("orders", "_id");
            side.insert(
                    "orders",
                    IntStream.range(0, documents)
                            .mapToObj(id -> RawBsonDocument.parse("{_id: " + id + "}"))
                            .toList());
            read(side.client(), documents, 0);
        }
        // Ostraka runs its first connections on platform threads and later ones on virtual threads.
        for (boolean idleFirst : List.of(true, false)) {
            List<Long> own = new ArrayList<>();
            List<Long> other = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                own.addAll(measure(ours, documents, idleFirst));
                other.addAll(measure(theirs, documents, idleFirst));
            }
            System.out.printf(
                    Locale.ROOT,
                    "Queries on the %s connections: median %.2f ms against %.2f ms, p99 %.2f ms against %.2f ms, %d reads against %d%n",
                    idleFirst ? "last" : "first",
                    millis(own, 0.5),
                    millis(other, 0.5),
                    millis(own, 0.99),
                    millis(other, 0.99),
                    own.size(),
                    other.size());
        }
    }

    private static List<Long> measure(Deployment side, int documents, boolean idleFirst) throws IOException {
        ServerAddress server = side.client().getClusterDescription().getServerDescriptions().stream()
                .filter(each -> each.isPrimary())
                .findFirst()
                .orElseThrow()
                .getAddress();
        String uri = "mongodb://" + server + "/?directConnection=true";
        List<Socket> idle = new ArrayList<>();
        try (MongoClient busy = MongoClients.create(uri);
                ExecutorService queries = Executors.newCachedThreadPool()) {
            connect(server, idle, idleFirst ? CONNECTIONS - QUERIES : 0);
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < QUERIES; i++) {
                running.add(queries.submit(() -> busy.getDatabase("bench")
                        .getCollection("orders")
                        .find(Document.parse(SLOW))
                        .comment("slow")
                        .first()));
            }
            try {
                while (slowOperations(side).size() < QUERIES && running.stream().noneMatch(Future::isDone)) {
                    LockSupport.parkNanos(THINK_NANOS);
                }
                connect(server, idle, CONNECTIONS - QUERIES);
                try (MongoClient reader = MongoClients.create(uri)) {
                    List<Long> latencies = read(reader, documents, THINK_NANOS);
                    if (running.stream().anyMatch(Future::isDone)) {
                        throw new IllegalStateException("A query ended during the measurement; use more documents");
                    }
                    return latencies;
                }
            } finally {
                for (List<Document> left = slowOperations(side); !left.isEmpty(); left = slowOperations(side)) {
                    left.forEach(each -> side.admin(new Document("killOp", 1)
                            .append("op", each.get("opid"))
                            .toJson()));
                }
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    private static List<Document> slowOperations(Deployment side) {
        return side.client()
                .getDatabase("admin")
                .runCommand(Document.parse("{currentOp: 1, 'command.comment': 'slow'}"))
                .getList("inprog", Document.class);
    }

    private static void connect(ServerAddress server, List<Socket> sockets, int total) throws IOException {
        while (sockets.size() < total) {
            sockets.add(new Socket(server.getHost(), server.getPort()));
        }
    }

    private static List<Long> read(MongoClient client, int documents, long thinkNanos) {
        MongoCollection<Document> orders = client.getDatabase("bench").getCollection("orders");
        Random random = new Random(1);
        List<Long> latencies = new ArrayList<>();
        Objects.requireNonNull(orders.find().first());
        for (long end = System.nanoTime() + PHASE_NANOS; System.nanoTime() < end; ) {
            long start = System.nanoTime();
            Objects.requireNonNull(
                    orders.find(new Document("_id", random.nextInt(documents))).first());
            latencies.add(System.nanoTime() - start);
            LockSupport.parkNanos(thinkNanos);
        }
        return latencies;
    }

    private static double millis(List<Long> nanos, double quantile) {
        return nanos.stream().sorted().toList().get((int) (quantile * nanos.size())) / 1e6;
    }
}
