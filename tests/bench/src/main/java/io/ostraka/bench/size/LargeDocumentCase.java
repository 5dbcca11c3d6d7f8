package io.ostraka.bench.size;

import com.mongodb.client.gridfs.GridFSBucket;
import com.mongodb.client.gridfs.GridFSBuckets;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.core.check.Check;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Compares small updates of 200 KB documents, and GridFS files of 4 MB, with MongoDB. */
@NullMarked
final class LargeDocumentCase {
    private static final int DOCUMENTS = 500;
    private static final int FILES = 100;
    private static final int ROUNDS = 3;
    private static final int THREADS = 4;

    private LargeDocumentCase() {}

    static void run(Path mongodb) throws IOException {
        try (Server ours = SizeBench.ostraka(0);
                Server theirs = SizeBench.emptyMongodb(mongodb)) {
            List<Server> both = List.of(ours, theirs);
            byte[] photo = new byte[4 << 20];
            new SplittableRandom(1).nextBytes(photo);
            both.forEach(server -> load(server, photo));
            compare("$inc", both, 15, (server, random) -> update(server, random, Updates.inc("views", 1)));
            compare("$push", both, 5, (server, random) -> update(server, random, Updates.push("items", item(random))));
            compare(
                    "GridFS read",
                    both,
                    5,
                    (server, random) -> bucket(server)
                            .downloadToStream(new BsonInt32(random.nextInt(FILES)), OutputStream.nullOutputStream()));
            compare(
                    "GridFS write",
                    both,
                    3,
                    (server, _) -> bucket(server).uploadFromStream("photo", new ByteArrayInputStream(photo)));
        }
    }

    private static void load(Server server, byte[] photo) {
        server.initiate();
        SplittableRandom random = new SplittableRandom(2);
        for (int id = 0; id < DOCUMENTS; id++) {
            server.collection("orders")
                    .insertOne(new BsonDocument("_id", new BsonInt32(id))
                            .append("views", new BsonInt32(0))
                            .append(
                                    "items",
                                    new BsonArray(Stream.generate(() -> item(random))
                                            .limit(2_000)
                                            .toList())));
        }
        for (int id = 0; id < FILES; id++) {
            bucket(server).uploadFromStream(new BsonInt32(id), "photo", new ByteArrayInputStream(photo));
        }
    }

    private static GridFSBucket bucket(Server server) {
        return GridFSBuckets.create(server.client.getDatabase("bench"));
    }

    private static BsonDocument item(SplittableRandom random) {
        return new BsonDocument("sku", new BsonString(Long.toHexString(random.nextLong())))
                .append("quantity", new BsonInt32(random.nextInt(99)))
                .append("price", new BsonDouble(random.nextDouble()))
                .append("note", new BsonString("delivered to dock " + random.nextInt(999)));
    }

    private static void update(Server server, SplittableRandom random, Bson update) {
        Check.that(
                server.collection("orders")
                                .updateOne(Filters.eq(random.nextInt(DOCUMENTS)), update)
                                .getModifiedCount()
                        == 1,
                "every order is updated");
    }

    private static void compare(
            String name, List<Server> both, int warmUpSeconds, BiConsumer<Server, SplittableRandom> operation) {
        double[][] rates = new double[2][ROUNDS];
        for (int round = -1; round < ROUNDS; round++) {
            for (int side = 0; side < 2; side++) {
                Server server = both.get(side);
                double rate = Clients.run(
                                THREADS,
                                round < 0 && side == 0 ? warmUpSeconds : 2,
                                round,
                                random -> operation.accept(server, random))
                        .perSecond();
                rates[side][Math.max(0, round)] = rate;
                server.awaitIdle();
            }
        }
        Stream.of(rates).forEach(Arrays::sort);
        SizeBench.print(
                "%s: %.0f and %.0f a second, ratio %.2f",
                name, rates[0][ROUNDS / 2], rates[1][ROUNDS / 2], rates[0][ROUNDS / 2] / rates[1][ROUNDS / 2]);
    }
}
