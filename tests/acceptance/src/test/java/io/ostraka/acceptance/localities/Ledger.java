package io.ostraka.acceptance.localities;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.histories.Paced;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.core.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Inserts that a change stream follows. Every acknowledged insert stays, and the stream reports every stored one once. */
@NullMarked
final class Ledger implements Workload {
    static final String NAMESPACE = "d.ledger";
    static final int KEYS = 1 << 30;

    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    private final Random random;
    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<Integer> mayBeLost = ConcurrentHashMap.newKeySet();
    private final Set<Integer> streamed = ConcurrentHashMap.newKeySet();
    private final Set<Integer> replayable = ConcurrentHashMap.newKeySet();
    private final Queue<Integer> streamedTwice = new ConcurrentLinkedQueue<>();
    private final Queue<String> insertErrors = new ConcurrentLinkedQueue<>();
    private volatile BsonDocument resumeToken = new BsonDocument();
    private volatile @Nullable BsonDocument tokenBeforeLoss;
    private volatile String lastStreamError = "none";
    private int lost;

    Ledger(long seed) {
        random = new Random(seed);
    }

    private static MongoCollection<Document> collection(MongoClient client) {
        return client.getDatabase("d").getCollection("ledger");
    }

    @Override
    public void prepare(MongoClient client) {
        try (MongoChangeStreamCursor<?> stream = collection(client).watch().cursor()) {
            assertThat(stream.tryNext()).isNull();
            resumeToken = stream.getResumeToken();
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::insert, this::follow);
    }

    private void insert(MongoClient client, BooleanSupplier goOn) {
        Set<Integer> used = new HashSet<>();
        while (goOn.getAsBoolean()) {
            int id = random.nextInt(KEYS);
            try {
                if (used.add(id)) {
                    collection(client).insertOne(new Document("_id", id));
                    acknowledged.add(id);
                }
            } catch (MongoException unknown) {
                insertErrors.add(unknown.toString());
            }
        }
    }

    private void follow(MongoClient client, BooleanSupplier goOn) {
        BooleanSupplier retry = Paced.pausing(RETRY_PAUSE, goOn);
        while (retry.getAsBoolean()) {
            try (var stream =
                    collection(client).watch().resumeAfter(resumeToken).cursor()) {
                do {
                    record(stream.tryNext());
                    resumeToken = stream.getResumeToken();
                } while (stream.available() > 0 || goOn.getAsBoolean());
            } catch (MongoException e) {
                lastStreamError = e.toString();
                if (e.getCode() == ErrorCode.CHANGE_STREAM_HISTORY_LOST.number() && tokenBeforeLoss != null) {
                    replayable.addAll(streamed);
                    resumeToken = tokenBeforeLoss;
                    tokenBeforeLoss = null;
                }
            }
        }
    }

    private void record(@Nullable ChangeStreamDocument<Document> event) {
        if (event != null) {
            int id = event.getFullDocument().getInteger("_id");
            if (!streamed.add(id) && !replayable.remove(id)) {
                streamedTwice.add(id);
            }
        }
    }

    Set<Integer> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    int streamedCount() {
        return streamed.size();
    }

    /** Returns the errors of inserts so far, oldest first. */
    List<String> insertErrors() {
        return List.copyOf(insertErrors);
    }

    /** The inserts that were acknowledged at some time, and the stream's position then. */
    record Position(Set<Integer> acknowledged, BsonDocument resumeToken) {}

    Position position() {
        return new Position(acknowledged(), resumeToken);
    }

    /** Allows the loss of the inserts from a position until now. If the stream has seen any, it fails and starts there again. */
    void allowLossSince(Position safe) {
        mayBeLost.addAll(acknowledged);
        mayBeLost.addAll(streamed);
        mayBeLost.removeAll(safe.acknowledged());
        tokenBeforeLoss = safe.resumeToken();
    }

    @Override
    public void check(MongoClient client, String about) {
        List<Integer> stored =
                collection(client).find().map(found -> found.getInteger("_id")).into(new ArrayList<>());
        assertThat(stored).as(about).doesNotHaveDuplicates();
        Set<Integer> missing = new HashSet<>(acknowledged);
        stored.forEach(missing::remove);
        lost = missing.size();
        missing.removeAll(mayBeLost);
        assertThat(missing).as("lost inserts, %s", about).isEmpty();

        long end = System.nanoTime() + Duration.ofMinutes(1).toNanos();
        follow(client, () -> !streamed.containsAll(stored) && System.nanoTime() - end < 0);
        Set<Integer> skipped = new HashSet<>(stored);
        skipped.removeAll(streamed);
        assertThat(skipped)
                .as("inserts without an event, %s; the last error was %s", about, lastStreamError)
                .isEmpty();
        assertThat(streamedTwice).as("repeated events, %s", about).isEmpty();
        Set<Integer> invented = new HashSet<>(streamed);
        stored.forEach(invented::remove);
        invented.removeAll(mayBeLost);
        assertThat(invented).as("events without a document, %s", about).isEmpty();
    }

    @Override
    public String summary() {
        return String.format(
                Locale.ROOT,
                "%d inserts acknowledged, %d failed, %d lost of %d that could be; %d events",
                acknowledged.size(),
                insertErrors.size(),
                lost,
                mayBeLost.size(),
                streamed.size());
    }
}
