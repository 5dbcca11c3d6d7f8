package io.ostraka.bench.compare;

import com.mongodb.ClientSessionOptions;
import com.mongodb.MongoCommandException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoDatabase;
import io.ostraka.bench.report.Figure;
import io.ostraka.core.time.Clock;
import io.ostraka.workload.QueryGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Times queries on schemas, indexes and data that are drawn from a seed. */
@NullMarked
final class GeneratedComparison {
    private static final int COLLECTIONS = 6;
    private static final int QUERIES = 10;
    private static final int WARM_UP_COLLECTIONS = 20;
    private static final int WARM_UP_QUERIES = 500;
    private static final int MIN_ROUNDS = 4;
    private static final long QUERY_NANOS = 300_000_000;

    private final Deployment ours;
    private final Deployment theirs;

    GeneratedComparison(Deployment ours, Deployment theirs) {
        this.ours = ours;
        this.theirs = theirs;
    }

    static List<Long> freshSeeds() {
        return new SplittableRandom(Clock.SYSTEM.wallMillis())
                .longs(3, 0, 1_000_000)
                .boxed()
                .toList();
    }

    /** Runs one pass for each seed, after a warm-up on other seeds, and returns the geometric mean of all queries. */
    void runSeeds(int size, List<Long> seeds) {
        for (int i = 1; i <= WARM_UP_COLLECTIONS; i++) {
            QueryGenerator generator = load(-i, 1_500, List.of(ours));
            Stream.generate(generator::query).limit(WARM_UP_QUERIES).forEach(query -> send(ours, parse(query)));
        }
        ours.processes().awaitIdle();

        for (long seed : seeds) {
            List<Figure> figures = new ArrayList<>();
            for (int i = 0; i < COLLECTIONS; i++) {
                QueryGenerator generator = load(seed * COLLECTIONS + i, size, List.of(ours, theirs));
                Stream.generate(generator::query)
                        .filter(query -> send(theirs, parse(query)) >= 0)
                        .limit(QUERIES)
                        .forEach(query -> figures.add(compare(query)));
            }

            System.out.printf(
                    Locale.ROOT,
                    "Seed %d: geometric mean %.2f; %d of %d queries below 0.5%n",
                    seed,
                    Figure.geometricMean(figures).ratio(),
                    figures.stream().filter(figure -> figure.ratio() < 0.5).count(),
                    figures.size());
        }
    }

    private static QueryGenerator load(long seed, int size, List<Deployment> sides) {
        QueryGenerator generator = new QueryGenerator(seed, size);
        List<RawBsonDocument> setup =
                generator.setup().stream().map(GeneratedComparison::parse).toList();
        for (Deployment on : sides) {
            on.collection("generated").drop();
            on.shardOrders("generated", "_id");
            setup.forEach(command -> send(on, command));
            Answers.checkEqual("load", on.collection("generated").estimatedDocumentCount(), (long) size);
        }
        return generator;
    }

    private static RawBsonDocument parse(String command) {
        return RawBsonDocument.parse(command.replace("@coll", "generated"));
    }

    /** Returns the number of documents found or counted, or the negated error code. */
    static long send(Deployment on, RawBsonDocument command) {
        MongoDatabase database = on.client().getDatabase("bench");
        try (ClientSession session = on.client()
                .startSession(
                        ClientSessionOptions.builder().causallyConsistent(false).build())) {
            RawBsonDocument reply = database.runCommand(session, command, RawBsonDocument.class);
            if (!(reply.get("cursor") instanceof BsonDocument first)) {
                return reply.getNumber("n", new BsonInt32(0)).longValue();
            }
            long documents = first.getArray("firstBatch").size();
            for (BsonDocument cursor = first;
                    cursor.getNumber("id").longValue() != 0;
                    documents += cursor.getArray("nextBatch").size()) {
                cursor = database.runCommand(
                                session,
                                new BsonDocument("getMore", cursor.get("id"))
                                        .append("collection", command.get(command.getFirstKey())),
                                RawBsonDocument.class)
                        .getDocument("cursor");
            }
            return documents;
        } catch (MongoCommandException e) {
            return -e.getErrorCode();
        }
    }

    private Figure compare(String query) {
        RawBsonDocument command = parse(query);
        List<Long> our = new ArrayList<>();
        List<Long> their = new ArrayList<>();
        for (long start = System.nanoTime();
                our.size() < MIN_ROUNDS || System.nanoTime() - start < QUERY_NANOS + our.getFirst(); ) {
            Answers.checkEqual(query, time(ours, command, our), time(theirs, command, their));
        }
        Figure figure = Figure.cost(query, "ms", Timing.typical(our) / 1e6, Timing.typical(their) / 1e6);
        System.out.printf(
                Locale.ROOT,
                "%6.2f %8.2f ms against %8.2f ms  %s%n",
                figure.ratio(),
                figure.ostraka(),
                figure.mongodb(),
                query);
        return figure;
    }

    private static long time(Deployment on, RawBsonDocument command, List<Long> times) {
        long start = System.nanoTime();
        long answer = send(on, command);
        times.add(System.nanoTime() - start);
        return answer;
    }
}
