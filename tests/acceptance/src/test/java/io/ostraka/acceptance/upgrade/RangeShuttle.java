package io.ostraka.acceptance.upgrade;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Migrates fixed ranges back and forth between shard0 and shard1, in turn. It repeats a migration until it succeeds. */
@NullMarked
final class RangeShuttle {
    private final List<String> ranges;
    private final AtomicInteger migrations = new AtomicInteger();

    /** Takes {@code moveRange} commands without a recipient. */
    RangeShuttle(String... ranges) {
        this.ranges = List.of(ranges);
    }

    void run(MongoClient client, BooleanSupplier goOn) {
        while (goOn.getAsBoolean()) {
            int next = migrations.get();
            Document move = Document.parse(ranges.get(next % ranges.size()))
                    .append("toShard", next / ranges.size() % 2 == 0 ? "shard1" : "shard0");
            try {
                new Admin(client).run(move);
                migrations.incrementAndGet();
            } catch (MongoException e) {
                System.out.println(move.toJson() + " failed: " + e.getMessage());
            }
        }
    }

    /** Returns a condition that holds once every range has migrated again. */
    BooleanSupplier nextRound() {
        int end = migrations.get() + ranges.size();
        return () -> migrations.get() >= end;
    }

    int migrations() {
        return migrations.get();
    }
}
