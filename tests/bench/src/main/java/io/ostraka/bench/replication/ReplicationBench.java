package io.ostraka.bench.replication;

import io.ostraka.bench.floor.Written;
import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Selection;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.EditOutcome;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.run.RunContext;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.InMemoryNetwork;
import io.ostraka.wire.transport.Sockets;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * Acknowledged inserts of 1 KB, and increments of one document beside those of many; each set and the floor are visited in
 * turn.
 */
public final class ReplicationBench {
    private static final int BYTES = 1_000;
    private static final int[] WRITERS = {1, 16, 64, 256};
    private static final Namespace THINGS = new Namespace("bench", "things");
    private static final Namespace COUNTERS = new Namespace("bench", "counters");
    private static final int COUNTED = 10_000;
    private static final int COUNTING = 16;
    /** The figure in the middle is told. */
    private static final int COUNT_VISITS = 7;

    private static final Edit INCREMENT = Edit.of(
            before -> RawDocument.of(new BsonDocument("_id", before.get("_id"))
                    .append("n", new BsonInt64(before.get("n").asInt64().getValue() + 1))),
            false);

    /** Something that makes one durable write. */
    private interface Store extends AutoCloseable {
        void write(long number);
    }

    /** What each of many threads does again and again. */
    private interface Step {
        void run(long number);
    }

    private ReplicationBench() {}

    /** @param seconds of each visit; there are three visits after one to warm up */
    public static void run(double seconds) throws Exception {
        Path folder = Files.createTempDirectory("ostraka-bench-replication");
        try (ServerLog _ = ServerLog.quiet(System.err);
                StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            List<String> names = List.of("rocksdb", "one member", "one on raft", "three on raft");
            List<Store> stores = List.of(
                    rocks(folder.resolve("rocks")),
                    new Set(folder.resolve("one"), 1, false, resources),
                    new Set(folder.resolve("raft1"), 1, true, resources),
                    new Set(folder.resolve("raft3"), 3, true, resources));
            AtomicLong numbers = new AtomicLong();
            for (int writers : WRITERS) {
                double[] best = new double[stores.size()];
                double[] bytes = new double[stores.size()];
                for (int round = 0; round < 4; round++) {
                    for (int i = 0; i < stores.size(); i++) {
                        long writtenBefore = Written.inAll();
                        long first = numbers.get();
                        double rate = measure(stores.get(i)::write, writers, seconds, numbers);
                        bytes[i] = (double) (Written.inAll() - writtenBefore) / (numbers.get() - first);
                        best[i] = round == 0 ? 0 : Math.max(best[i], rate);
                    }
                }
                for (int i = 0; i < stores.size(); i++) {
                    System.out.printf(
                            Locale.ROOT,
                            "%4d writers  %-14s %9.0f/s  %5.2f of rocksdb  %6.0f bytes written each%n",
                            writers,
                            names.get(i),
                            best[i],
                            best[i] / best[0],
                            bytes[i]);
                }
            }
            for (int i = 1; i < stores.size(); i++) {
                count(names.get(i), (Set) stores.get(i), seconds, numbers);
            }
            for (Store store : stores) {
                store.close();
            }
        } finally {
            delete(folder);
        }
    }

    /** Increments of one document by all writers, against the same spread over many, in turn. */
    private static void count(String name, Set set, double seconds, AtomicLong numbers) throws Exception {
        set.fill();
        double[] many = new double[COUNT_VISITS];
        double[] one = new double[COUNT_VISITS];
        for (int visit = 0; visit < COUNT_VISITS; visit++) {
            many[visit] = measure(number -> set.increment(number % COUNTED), COUNTING, seconds, numbers);
            one[visit] = measure(_ -> set.increment(0), COUNTING, seconds, numbers);
        }
        Arrays.sort(many);
        Arrays.sort(one);
        double spread = many[COUNT_VISITS / 2];
        double hot = one[COUNT_VISITS / 2];
        System.out.printf(
                Locale.ROOT,
                "%4d writers  %-14s $inc of %d documents %6.0f/s, of one %6.0f/s: %.2f%n",
                COUNTING,
                name,
                COUNTED,
                spread,
                hot,
                hot / spread);
    }

    private static double measure(Step step, int writers, double seconds, AtomicLong numbers) throws Exception {
        long start = System.nanoTime();
        long end = start + (long) (seconds * 1e9);
        long count = 0;
        // Not virtual ones: RocksDB's synced put would hold all carriers, and the sets beside it would lose their
        // leaders.
        try (ExecutorService pool = Executors.newFixedThreadPool(writers)) {
            List<Future<Long>> results = new ArrayList<>();
            for (int i = 0; i < writers; i++) {
                results.add(pool.submit(() -> {
                    long done = 0;
                    for (; System.nanoTime() < end; done++) {
                        step.run(numbers.incrementAndGet());
                    }
                    return done;
                }));
            }
            for (Future<Long> result : results) {
                count += result.get();
            }
        }
        return count / ((System.nanoTime() - start) / 1e9);
    }

    private static Store rocks(Path folder) throws RocksDBException, IOException {
        Files.createDirectories(folder);
        RocksDB.loadLibrary();
        Options options = new Options().setCreateIfMissing(true);
        RocksDB database = RocksDB.open(options, folder.toString());
        WriteOptions synced = new WriteOptions().setSync(true);
        byte[] value = new byte[BYTES];
        return new Store() {
            @Override
            public void write(long number) {
                try {
                    database.put(synced, ByteBuffer.allocate(8).putLong(number).array(), value);
                } catch (RocksDBException failed) {
                    throw new IllegalStateException(failed);
                }
            }

            @Override
            public void close() {
                synced.close();
                database.close();
                options.close();
            }
        };
    }

    /** A set in this JVM, its members joined without sockets. */
    private static final class Set implements Store {
        private final List<MemberProcess> processes = new ArrayList<>();
        private final Member primary;
        private final BsonBinary filler = new BsonBinary(new byte[BYTES]);

        Set(Path folder, int members, boolean raft, StorageResources resources) throws IOException {
            InMemoryNetwork network = new InMemoryNetwork(new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM));
            List<ReplicaSetConfig.Member> configured = new ArrayList<>();
            for (int i = 0; i < members; i++) {
                MemberProcess process =
                        start(Files.createDirectories(folder.resolve("m" + i)), raft, resources, network);
                processes.add(process);
                configured.add(new ReplicaSetConfig.Member(i, process.address(), 1, true, false, new BsonDocument()));
            }
            primary = processes.getFirst().member();
            if (raft) {
                primary.set()
                        .changes()
                        .initiate(
                                Optional.of(new ReplicaSetConfig("bench", 1, 0, configured, new BsonDocument())),
                                operation());
            }
        }

        private static MemberProcess start(
                Path folder, boolean waits, StorageResources resources, InMemoryNetwork network) {
            ProcessSettings process = new ProcessSettings(
                    List.of("127.0.0.1"),
                    0,
                    ProcessSettings.OPEN_KEY,
                    Optional.of(network),
                    ProcessSettings.Limits.ofConnections(100),
                    SlowSettings.over(10_000),
                    RecentLog.NONE,
                    ProcessHooks.NONE,
                    List.of(),
                    new BsonDocument(),
                    StartParameters.DEFAULT,
                    Clock.SYSTEM,
                    Ids.system());
            return MemberProcess.start(
                    process,
                    new MemberProcess.Settings(
                            MemberProcess.Kind.ALONE,
                            folder,
                            "bench",
                            waits,
                            resources,
                            OplogTruncator.Limits.DEFAULT,
                            0,
                            Balancer.Limits.DEFAULT));
        }

        private Operation operation() {
            return Operation.ofProcess("bench", "bench", Deadline.in(Clock.SYSTEM, 60_000));
        }

        @Override
        public void write(long number) {
            RawDocument document =
                    RawDocument.of(new BsonDocument("_id", new BsonInt64(number)).append("filler", filler));
            int inserted = primary.inserter()
                    .insert(THINGS, List.of(document), true, operation())
                    .inserted();
            if (inserted != 1) {
                throw new IllegalStateException("not inserted");
            }
        }

        void fill() {
            for (int from = 0; from < COUNTED; from += 1_000) {
                List<RawDocument> some = new ArrayList<>();
                for (int i = from; i < from + 1_000; i++) {
                    some.add(RawDocument.of(new BsonDocument("_id", new BsonInt64(i)).append("n", new BsonInt64(0))));
                }
                var unused = primary.inserter().insert(COUNTERS, some, true, operation());
            }
        }

        void increment(long id) {
            Operation operation = operation();
            RunContext context = primary.context(() -> {});
            FindQuery query =
                    FindQuery.of(FilterParser.parse(RawDocument.of(new BsonDocument("_id", new BsonInt64(id)))));
            EditOutcome outcome = primary.editor()
                    .one(COUNTERS, Selection.of(query, context), INCREMENT, Optional.empty(), operation);
            if (outcome.modified() != 1) {
                throw new IllegalStateException("not incremented");
            }
        }

        @Override
        public void close() {
            processes.forEach(MemberProcess::close);
        }
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }
}
