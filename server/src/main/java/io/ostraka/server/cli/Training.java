package io.ostraka.server.cli;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.log.ServerLog;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Link;
import io.ostraka.wire.transport.Sockets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * What the start-up cache is made from: a cluster that starts, serves the requests that clients send most, and stops. The JVM keeps
 * the classes it loaded and where its time went, so that the next process starts sooner and compiles the right code at once.
 */
final class Training {
    /** Longer changes little: what matters is compiled by then. */
    private static final long NANOS = 10_000_000_000L;

    private static final int CLIENTS = 4;
    private static final int DOCUMENTS = 1_000;
    private static final int BATCH_EVERY = 48;
    private static final int BATCH_SIZE = 100;
    private static final Duration CONNECTS = Duration.ofSeconds(5);
    private static final int HEADER_BYTES = 16;
    private static final int OP_MSG = 2013;

    /** With {@code %1$d} for a number. */
    private static final List<String> REQUESTS = List.of(
            "{insert: 'plain', documents: [{_id: %1$d, a: %1$d, b: 'some text', c: {d: [1, 2.5, null]}}]}",
            "{find: 'plain', filter: {_id: %1$d}, limit: 1, singleBatch: true}",
            "{find: 'plain', filter: {_id: %1$d}, limit: 1, singleBatch: true}",
            "{find: 'plain', filter: {a: %1$d}}",
            "{find: 'plain', filter: {a: {$in: [%1$d, 1, 2, 3]}}, limit: 1, singleBatch: true}",
            "{find: 'plain', filter: {a: {$gte: %1$d}}, sort: {a: 1}, limit: 20, projection: {b: 1}}",
            "{update: 'plain', updates: [{q: {_id: %1$d}, u: {$inc: {n: 1}, $set: {b: 'other'}}}]}",
            "{findAndModify: 'plain', query: {_id: %1$d}, update: {$push: {e: %1$d}}, new: true}",
            "{aggregate: 'plain', pipeline: [{$match: {a: {$lt: %1$d}}}, {$group: {_id: '$b', n: {$sum: '$a'}}}], cursor: {}}",
            "{insert: 'plain', ordered: false, documents: [{a: %1$d, at: {$date: %1$d}}, {a: %1$d, b: 'x'}, {a: %1$d}]}",
            "{delete: 'plain', deletes: [{q: {a: %1$d}, limit: 1}, {q: {a: %1$d}, limit: 1}, {q: {a: %1$d}, limit: 1}]}",
            "{count: 'plain', query: {a: %1$d}}",
            "{delete: 'plain', deletes: [{q: {_id: %1$d}, limit: 1}]}");

    private Training() {}

    static ExitCode run(Console console) {
        try (ServerLog log = ServerLog.quiet(console.err());
                EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withInMemory(false), log, ClusterCommand.hooks(console, log))) {
            String router = "127.0.0.1:" + cluster.port();
            List<CompletableFuture<Void>> running = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                running.add(CompletableFuture.runAsync(
                        () -> serve(router, number),
                        task -> Thread.ofPlatform().name("training").start(task)));
            }
            running.forEach(CompletableFuture::join);
        }
        return ExitCode.CLEAN;
    }

    private static void serve(String router, int number) {
        Random random = new Random(number);
        long end = Clock.SYSTEM.nanos() + NANOS;
        try (Link link = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM).connect(router, CONNECTS)) {
            ask(link, "{hello: 1, helloOk: true, client: {driver: {name: 'training', version: '1'}}}");
            ask(link, "{createIndexes: 'plain', indexes: [{key: {a: 1}, name: 'a_1'}]}");
            ask(link, "{shardCollection: 'training.sharded', key: {_id: 'hashed'}, $db: 'admin'}");
            ask(link, "{createIndexes: 'sharded', indexes: [{key: {a: 1, at: -1}, name: 'a_at'}]}");
            for (long round = 0; Clock.SYSTEM.nanos() < end; round++) {
                if (round % REQUESTS.size() == 0) {
                    transfer(link, number, 2 * round, random);
                } else if (round % BATCH_EVERY == 1) {
                    batch(link, number, 2 * round);
                }
                String request = REQUESTS.get(random.nextInt(REQUESTS.size()));
                BsonDocument command = BsonDocument.parse(String.format(
                        Locale.ROOT,
                        random.nextBoolean() ? request : request.replace("'plain'", "'sharded'"),
                        random.nextInt(DOCUMENTS)));
                ask(link, inSession(command, number, 2 * round + 1));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the cluster does not answer", e);
        }
    }

    /** Adds the fields that a driver adds, so that writes are retryable. */
    private static BsonDocument inSession(BsonDocument command, int session, long number) {
        if (Set.of("insert", "update", "delete", "findAndModify").contains(command.getFirstKey())) {
            command.put("txnNumber", new BsonInt64(number));
        }
        return command.append("lsid", new BsonDocument("id", new BsonBinary(new UUID(1, session))))
                .append("$clusterTime", new BsonDocument("clusterTime", new BsonTimestamp(1, 1)));
    }

    private static void batch(Link link, int session, long number) throws IOException {
        BsonArray documents = new BsonArray();
        BsonArray updates = new BsonArray();
        BsonDocument template = BsonDocument.parse("{b: 'text', at: {$date: 1}, c: [{d: 1, e: 'x'}]}");
        BsonDocument increment = BsonDocument.parse("{$inc: {n: 1}}");
        int first = DOCUMENTS + session * BATCH_SIZE;
        for (int i = first; i < first + BATCH_SIZE; i++) {
            BsonDocument key = new BsonDocument("_id", new BsonInt32(i)).append("a", new BsonInt32(i));
            BsonDocument document = key.clone();
            document.putAll(template);
            documents.add(document);
            if (i % 4 == 0) {
                updates.add(new BsonDocument("q", key).append("u", increment));
            }
        }
        ask(
                link,
                inSession(
                        BsonDocument.parse("{insert: 'sharded', ordered: false, writeConcern: {w: 'majority'}}")
                                .append("documents", documents),
                        session,
                        number));
        ask(link, BsonDocument.parse("{update: 'sharded', ordered: false}").append("updates", updates));
        ask(
                link,
                "{delete: 'sharded', deletes: [{q: {a: {$gte: " + first + ", $lt: " + (first + BATCH_SIZE)
                        + "}}, limit: 0}]}");
    }

    private static void transfer(Link link, int session, long number, Random random) throws IOException {
        String transaction = "lsid: {id: UUID('" + new UUID(1, session) + "')}, txnNumber: NumberLong(" + number
                + "), autocommit: false}";
        for (String start : List.of("startTransaction: true, ", "")) {
            ask(
                    link,
                    "{update: 'sharded', updates: [{q: {_id: " + random.nextInt(DOCUMENTS)
                            + "}, u: {$inc: {n: 1}}, upsert: true}], " + start + transaction);
        }
        ask(link, "{commitTransaction: 1, $db: 'admin', " + transaction);
    }

    /** Sends an {@code OP_MSG} as a driver would, and reads the answer, which may well be a refusal. */
    private static void ask(Link link, String command) throws IOException {
        ask(link, BsonDocument.parse(command));
    }

    private static void ask(Link link, BsonDocument request) throws IOException {
        request.putIfAbsent("$db", new BsonString("training"));
        byte[] body = RawDocument.of(request).toByteArray();
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + 5 + body.length).order(ByteOrder.LITTLE_ENDIAN);
        frame.putInt(frame.capacity())
                .putInt(1)
                .putInt(0)
                .putInt(OP_MSG)
                .putInt(0)
                .put((byte) 0)
                .put(body);
        link.send(frame.array());
        if (link.receive() == null) {
            throw new IOException("the router has closed the connection");
        }
    }
}
