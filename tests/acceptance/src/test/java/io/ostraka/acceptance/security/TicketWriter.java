package io.ostraka.acceptance.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Awaiting;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;

/** Inserts, updates and deletes tickets on its own thread, and keeps a model of them. Only the driver retries a write. */
@NullMarked
final class TicketWriter implements AutoCloseable {
    static final int TENANTS = 9;

    /** Enough to reach every shard. */
    private static final int WRITES_PER_STEP = 60;

    /** An acknowledged write. {@code version} is the ticket's number of updates, or -1 after its deletion. */
    record Change(String type, int id, int version) {}

    private final Random random = new Random(1);
    private final List<Document> documents = new ArrayList<>();
    private final Queue<Change> changes = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Void> writing;
    private volatile MongoClient client;
    private volatile boolean stops;
    private int lastId;

    TicketWriter(MongoClient first) {
        client = first;
        writing = CompletableFuture.runAsync(this::writeUntilStopped, Thread::startVirtualThread);
    }

    static MongoCollection<Document> tickets(MongoClient client) {
        return client.getDatabase("desk").getCollection("tickets");
    }

    private void writeUntilStopped() {
        while (!stops) {
            changes.add(write(tickets(client)));
        }
    }

    private Change write(MongoCollection<Document> tickets) {
        int draw = random.nextInt(10);
        if (draw < 4 || documents.isEmpty()) {
            Document ticket = new Document("_id", ++lastId)
                    .append("tenant", random.nextInt(TENANTS))
                    .append("version", 0);
            tickets.insertOne(ticket);
            documents.add(ticket);
            return new Change("insert", lastId, 0);
        }
        int position = random.nextInt(documents.size());
        Document ticket = documents.get(position);
        int id = ticket.getInteger("_id");
        // An application that was written for a replica set does not always name the shard key.
        Bson filter = random.nextBoolean() ? Filters.eq(id) : ticket;
        if (draw == 9) {
            assertThat(tickets.deleteOne(filter).getDeletedCount())
                    .as("%s", ticket)
                    .isOne();
            documents.remove(position);
            return new Change("delete", id, -1);
        }
        assertThat(tickets.updateOne(filter, Updates.inc("version", 1)).getModifiedCount())
                .as("%s", ticket)
                .isOne();
        ticket.put("version", ticket.getInteger("version") + 1);
        return new Change("update", id, ticket.getInteger("version"));
    }

    /** Returns once no write uses the former client. */
    void switchTo(MongoClient next) {
        client = next;
        awaitWrites();
    }

    /** Waits for further writes. Throws if one has failed. */
    void awaitWrites() {
        int wanted = changes.size() + WRITES_PER_STEP;
        Awaiting.await(() -> writing.isDone() || changes.size() >= wanted);
        writing.getNow(null);
    }

    List<Change> changes() {
        return List.copyOf(changes);
    }

    /** Stops writing, and returns the tickets that must exist. Throws if a write has failed. */
    List<Document> finish() {
        stops = true;
        writing.join();
        return documents;
    }

    @Override
    public void close() {
        stops = true;
        writing.exceptionally(_ -> null).join();
    }
}
