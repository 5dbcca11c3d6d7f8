package io.ostraka.bench.compare;

import io.ostraka.core.bson.RawBuilder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonDateTime;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.bson.codecs.DocumentCodec;
import org.jspecify.annotations.NullMarked;

/** Generates the data set. A document depends only on its number and a seed. */
@NullMarked
final class Orders {
    static final long EPOCH_MILLIS = 1_700_000_000_000L;
    static final int PER_CUSTOMER = 10;
    private static final List<String> STATES = List.of("new", "paid", "packed", "shipped", "returned");
    private static final DocumentCodec CODEC = new DocumentCodec();

    private Orders() {}

    static RawBsonDocument order(int id, int total) {
        return order(id, total, 0);
    }

    /** Returns an order of about 750 bytes, out of {@code total}. */
    static RawBsonDocument order(int id, int total, long seed) {
        SplittableRandom random = random(id, seed);
        RawBuilder order = new RawBuilder(1_200)
                .put("_id", id)
                .put("customer", random.nextInt(total / PER_CUSTOMER))
                .put("number", "N" + id)
                .put("status", STATES.get(random.nextInt(STATES.size())))
                .put("at", new BsonDateTime(EPOCH_MILLIS + id * 1_000L))
                .put("total", random.nextInt(100_000));
        order.openDocument("address")
                .put("city", "city" + random.nextInt(200))
                .put("street", words(random, 3))
                .close();
        order.openArray("tags")
                .put("0", "t" + random.nextInt(50))
                .put("1", "t" + random.nextInt(50))
                .close();
        order.openArray("items");
        int items = 1 + random.nextInt(7);
        for (int item = 0; item < items; item++) {
            order.openDocument(Integer.toString(item))
                    .put("sku", random.nextInt(2_000))
                    .put("quantity", 1 + random.nextInt(5))
                    .put("price", random.nextInt(10_000))
                    .put("name", words(random, 2))
                    .close();
        }
        return new RawBsonDocument(order.close()
                .put("views", 0)
                .put("note", words(random, 29))
                .build()
                .toByteArray());
    }

    static RawBsonDocument customer(int id, long seed) {
        SplittableRandom random = random(id, seed);
        return raw(new Document("_id", id)
                .append("referrer", id / 4)
                .append("region", random.nextInt(20))
                .append("about", "common " + words(random, 8))
                .append(
                        "home",
                        new Document("type", "Point")
                                .append("coordinates", List.of(random.nextDouble(10), random.nextDouble(40, 50)))));
    }

    static RawBsonDocument reading(int id, long seed) {
        return raw(new Document("_id", id)
                .append("at", new BsonDateTime(EPOCH_MILLIS + id * 100L))
                .append("sensor", id % 50)
                .append("value", random(id, seed).nextInt(1_000)));
    }

    private static SplittableRandom random(int id, long seed) {
        return new SplittableRandom((seed << 32) + id);
    }

    static RawBsonDocument raw(Document document) {
        ByteBuffer encoded =
                new RawBsonDocument(document, CODEC).getByteBuffer().asNIO();
        return new RawBsonDocument(Arrays.copyOf(encoded.array(), encoded.remaining()));
    }

    static List<RawBsonDocument> range(int from, int count, IntFunction<RawBsonDocument> generator) {
        return IntStream.range(from, from + count).mapToObj(generator).toList();
    }

    private static String words(SplittableRandom random, int count) {
        StringBuilder text = new StringBuilder(9 * count);
        for (int i = 0; i < count; i++) {
            text.append(i == 0 ? "word" : " word").append(random.nextInt(5_000));
        }
        return text.toString();
    }
}
