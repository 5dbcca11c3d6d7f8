package io.ostraka.bench.moves;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.Document;

/** Updates one document after the other; the longest of them tells how long writers were held up. */
final class Writer implements AutoCloseable {
    private final AtomicBoolean ended = new AtomicBoolean();
    private final AtomicLong longest = new AtomicLong();
    private final Thread thread;

    /** @param documents with an {@code _id} from 0 */
    Writer(MongoCollection<Document> to, int documents) {
        thread = Thread.ofPlatform().name("writes").start(() -> {
            Random random = new Random(7);
            while (!ended.get()) {
                long began = System.nanoTime();
                long met = to.updateOne(Filters.eq("_id", random.nextInt(documents)), Updates.inc("n", 1))
                        .getMatchedCount();
                if (met != 1) {
                    throw new IllegalStateException("an update met " + met);
                }
                longest.accumulateAndGet(System.nanoTime() - began, Math::max);
            }
        });
    }

    /** The longest since this was asked last, in nanoseconds. */
    long longest() {
        return longest.getAndSet(0);
    }

    @Override
    public void close() throws InterruptedException {
        ended.set(true);
        thread.join();
    }
}
