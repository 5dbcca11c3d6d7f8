package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.bson.Document.parse;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Consumers that compete for the first document of a sharded collection. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
class JobQueueTest {
    private static final int CONSUMERS = 40;
    private static final int LOCKED_JOB = 20;

    @Test
    void consumersBehindATransactionDoNotBlockOtherDocuments(SharedCluster shared) throws InterruptedException {
        ThreeShards data = ThreeShards.create(shared.client());
        MongoCollection<Document> jobs = data.things();
        CountDownLatch claimed = new CountDownLatch(LOCKED_JOB);
        try (ExecutorService threads = Executors.newCachedThreadPool();
                ClientSession session = shared.client().startSession()) {
            session.startTransaction();
            jobs.updateOne(session, eq("k", LOCKED_JOB), set("locked", true));
            for (int i = 0; i < CONSUMERS; i++) {
                threads.execute(() -> {
                    var first = new FindOneAndUpdateOptions().sort(parse("{k: 1}"));
                    while (jobs.findOneAndUpdate(lt("n", 1), inc("n", 1), first) != null) {
                        claimed.countDown();
                    }
                });
            }
            claimed.await();
            var limited = new FindOneAndUpdateOptions().maxTime(15, TimeUnit.SECONDS);
            assertThat(jobs.findOneAndUpdate(gt("_id", LOCKED_JOB), set("seen", true), limited))
                    .isNotNull();
            session.commitTransaction();
        }
        assertThat(jobs.distinct("n", Integer.class)).containsExactly(1);
        data.database().drop();
    }
}
