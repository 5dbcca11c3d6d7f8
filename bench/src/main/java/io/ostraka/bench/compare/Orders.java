package io.ostraka.bench.compare;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDateTime;
import org.bson.Document;
import org.bson.RawBsonDocument;
import org.bson.codecs.DocumentCodec;
import org.jspecify.annotations.NullMarked;

/** Generates the data set. A document depends only on its number. */
@NullMarked
final class Orders {
    static final long EPOCH_MILLIS = 1_700_000_000_000L;
    static final int PER_CUSTOMER = 10;
    private static final List<String> STATES = List.of("new", "paid", "packed", "shipped", "returned");
    private static final DocumentCodec CODEC = new DocumentCodec();

    private Orders() {}

    /** Returns an order of about 750 bytes, out of {@code total}. */
    static RawBsonDocument order(int id, int total) {
        SplittableRandom random = new SplittableRandom(id);
        return raw(new Document("_id", id)
                .append("customer", random.nextInt(total / PER_CUSTOMER))
                .append("number", "N" + id)
                .append("status", STATES.get(random.nextInt(STATES.size())))
                .append("at", new BsonDateTime(EPOCH_MILLIS + id * 1_000L))
                .append("total", random.nextInt(100_000))
                .append(
                        "address",
                        new Document("city", "city" + random.nextInt(200)).append("street", words(random, 3)))
                .append("tags", List.of("t" + random.nextInt(50), "t" + random.nextInt(50)))
                .append(
                        "items",
                        IntStream.range(0, 1 + random.nextInt(7))
                                .mapToObj(_ -> new Document("sku", random.nextInt(2_000))
                                        .append("quantity", 1 + random.nextInt(5))
                                        .append("price", random.nextInt(10_000))
                                        .append("name", words(random, 2)))
                                .toList())
                .append("views", 0)
                .append("note", words(random, 29)));
    }

    static RawBsonDocument customer(int id) {
        SplittableRandom random = new SplittableRandom(id);
        return raw(new Document("_id", id)
                .append("referrer", id / 4)
                .append("region", random.nextInt(20))
                .append("about", words(random, 8))
                .append(
                        "home",
                        new Document("type", "Point")
                                .append("coordinates", List.of(random.nextDouble(10), random.nextDouble(40, 50)))));
    }

    static RawBsonDocument reading(int id) {
        return raw(new Document("_id", id)
                .append("at", new BsonDateTime(EPOCH_MILLIS + id * 100L))
                .append("sensor", id % 50)
                .append("value", new SplittableRandom(id).nextInt(1_000)));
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
        return random.ints(count, 0, 5_000).mapToObj(word -> "word" + word).collect(Collectors.joining(" "));
    }
}
