package io.ostraka.bench.size;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import io.ostraka.core.check.Check;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** A queue whose workers claim the oldest waiting job and then delete it. Thread-safe. */
@NullMarked
final class JobQueue {
    private static final int BACKLOG = 1_000;

    private final MongoCollection<BsonDocument> jobs;
    private final AtomicLong numbers = new AtomicLong();

    JobQueue(MongoCollection<BsonDocument> jobs) {
        this.jobs = jobs;
        jobs.createIndex(Indexes.ascending("state", "at"));
        jobs.insertMany(Stream.generate(this::job).limit(BACKLOG).toList());
    }

    private BsonDocument job() {
        return new BsonDocument("state", new BsonString("waiting"))
                .append("at", new BsonInt64(numbers.incrementAndGet()));
    }

    /** Adds a job and completes the oldest. */
    void cycle() {
        jobs.insertOne(job());
        BsonDocument claimed = Objects.requireNonNull(jobs.findOneAndUpdate(
                Filters.eq("state", "waiting"),
                Updates.set("state", "running"),
                new FindOneAndUpdateOptions().sort(Sorts.ascending("at"))));
        Check.that(jobs.deleteOne(Filters.eq(claimed.get("_id"))).getDeletedCount() == 1, "a job is completed once");
    }
}
