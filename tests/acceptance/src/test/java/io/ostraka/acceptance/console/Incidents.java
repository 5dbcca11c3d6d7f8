package io.ostraka.acceptance.console;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.bson.Document;

/** Stages the incidents that the cluster must name. Closing it stops the clients. */
final class Incidents implements AutoCloseable {
    /** A name that would end a string, a comment or an HTML element early. */
    static final String APPLICATION = "<b>\"); db.dropDatabase() //\n'";

    private final String uri;
    private final List<MongoClient> clients = new ArrayList<>();
    private final List<ClientSession> sessions = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile boolean closed;

    Incidents(String uri) {
        this.uri = uri;
    }

    MongoDatabase connect(String application) {
        clients.add(MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(uri))
                .applicationName(application)
                .applyToConnectionPoolSettings(pool -> pool.maxSize(1_000))
                .build()));
        return clients.getLast().getDatabase("d");
    }

    /** Returns the database of a client, by the order of the connections. */
    MongoDatabase database(int client) {
        return clients.get(client).getDatabase("d");
    }

    /** Leaves a transaction open that has written the document with the ID 1. */
    ClientSession forgetTransaction(String collection) {
        MongoCollection<Document> held = connect(APPLICATION).getCollection(collection);
        ClientSession session = clients.getLast().startSession();
        sessions.add(session);
        session.startTransaction();
        held.updateOne(session, new Document("_id", 1), Document.parse("{$set: {forgotten: true}}"));
        return session;
    }

    <T> Future<T> start(Callable<T> request) {
        return threads.submit(request);
    }

    /** Repeats a request in several threads, each until its query is rejected. */
    List<Future<Boolean>> repeat(int count, Runnable request) {
        return IntStream.range(0, count)
                .mapToObj(_ -> start(() -> repeatUntilRejected(request)))
                .toList();
    }

    private boolean repeatUntilRejected(Runnable request) {
        while (!closed) {
            try {
                request.run();
            } catch (MongoException failed) {
                if (failed.getCode() == ErrorCode.QUERY_REJECTED_BY_SETTINGS.number()) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the filter of a query that computes for a long time on each document. */
    static Document costlyFilter() {
        return Document.parse("{$expr: {$lt: [{$sum: {$range: ['$n', {$add: ['$n', 3000]}]}}, 0]}}");
    }

    @Override
    public void close() {
        closed = true;
        sessions.forEach(ClientSession::close);
        clients.forEach(MongoClient::close);
        threads.close();
    }
}
