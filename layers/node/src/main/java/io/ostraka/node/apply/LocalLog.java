package io.ostraka.node.apply;

import static java.util.Objects.requireNonNull;

import io.ostraka.core.check.Check;
import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.journal.JournalReader;
import io.ostraka.storage.journal.JournalWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log of a single member: a journal of its proposals; see decision 37. */
@NullMarked
final class LocalLog implements CommitLog {

    private static final Logger LOG = LoggerFactory.getLogger(LocalLog.class);

    /** From this size, another thread writes a record while its batch is built. */
    private static final int CONCURRENT_BYTES = 128 << 10;

    private final Engine engine;
    private final ExecutorService background = new ThreadPoolExecutor(
            0,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("journal").factory());

    private volatile @Nullable JournalWriter writer;

    private boolean failed;

    // The state of the current batch.
    private List<LogEntry> entries = List.of();
    private @Nullable CompletableFuture<?> appending;

    LocalLog(Engine engine) {
        this.engine = engine;
    }

    /** Applies the batches that a crash has left in the journal, and deletes it unless {@code verify} throws. */
    static void recover(Engine engine, LogPosition applied, Consumer<List<LogEntry>> applier, Runnable verify) {

        boolean found = JournalReader.replay(engine, applied.index(), body -> {
            List<LogEntry> batch = EntryCodec.decode(body);
            Check.that(
                    batch.getFirst().position().incarnation().equals(applied.incarnation()),
                    "the journal belongs to this store");
            applier.accept(batch);
        });

        verify.run();
        if (found) {
            JournalWriter.flushAndDelete(engine);
            LogEvent.log(LOG.atInfo(), 20_000_487, "Replayed the journal after entry {index}", applied.index());
        }
    }

    @Override
    public void begin(List<LogEntry> batch) {
        if (writer == null) {
            // RocksDB discards its own log before startup can check it, so this journal must not depend on that log.
            engine.flush();
            engine.files().recordManifest();
            writer = new JournalWriter(engine, this::flushedIndex);
        }

        entries = batch;
        long bytes = 0;
        for (LogEntry entry : batch) {
            bytes += entry.proposal().length;
        }
        // A simulation applies on a virtual thread, and must schedule everything that it waits for.
        if (bytes >= CONCURRENT_BYTES && !Thread.currentThread().isVirtual()) {
            appending = CompletableFuture.runAsync(this::append, background);
        }
    }

    @Override
    public void trim() {
        JournalWriter current = writer;
        if (current != null) {
            current.trim();
        }
    }

    private long flushedIndex() {
        byte[] stored = engine.durableValue(Family.META, MetaRows.positionKey());
        return stored == null ? 0 : MetaRows.Position.decode(stored).position().index();
    }

    @Override
    public long commit(Batch batch) {
        return engine.writeUnlogged(batch, this::awaitAppended);
    }

    @Override
    public long writeDerived(Batch batch) {
        return writer == null ? engine.write(batch) : engine.writeUnlogged(batch);
    }

    private void awaitAppended() {
        CompletableFuture<?> pending = appending;
        appending = null;
        if (pending == null) {
            append();
        } else {
            join(pending);
        }
        entries = List.of();
    }

    private static void join(CompletableFuture<?> pending) {
        try {
            pending.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    @Override
    public void abort(Throwable cause) {
        failed = true;
        CompletableFuture<?> pending = appending;
        appending = null;
        if (pending != null) {
            try {
                join(pending);
                requireNonNull(writer).discardLast();
            } catch (RuntimeException e) {
                cause.addSuppressed(e);
            }
        }
    }

    private void append() {
        List<ByteBuffer> body = new ArrayList<>(2 * entries.size());
        for (LogEntry entry : entries) {
            body.add(EntryCodec.putHeader(ByteBuffer.allocate(EntryCodec.HEADER_BYTES), entry)
                    .flip());
            body.add(ByteBuffer.wrap(entry.proposal()));
        }
        requireNonNull(writer).append(entries.getFirst().position().index(), entries.size(), body);
    }

    @Override
    public void close() {
        background.shutdown();
        restart();
    }

    @Override
    public void restart() {
        JournalWriter ended = writer;
        writer = null;
        if (ended != null) {
            ended.close();
            if (!failed && engine.failure().isEmpty()) {
                JournalWriter.flushAndDelete(engine);
            }
        }
    }
}
