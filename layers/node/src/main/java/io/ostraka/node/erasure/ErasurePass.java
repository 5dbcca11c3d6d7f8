package io.ostraka.node.erasure;

import io.ostraka.core.file.Directories;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.StoreEraser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Removes from one member's files and memory what the log up to a mark has deleted. Not thread-safe. */
@NullMarked
final class ErasurePass {
    private static final Duration LISTING_WAIT = Duration.ofMillis(100);

    private record Condition(ErasureHold hold, BooleanSupplier isMet) {}

    final ErasureMarks.Mark mark;
    final long startedNanos;

    private final Erasure.Parts parts;
    private final StoreEraser store;
    private final List<Condition> pending = new ArrayList<>();
    private boolean compacted;

    /** The history, the oplog and the backups' log must start after the mark. */
    ErasurePass(Erasure.Parts parts, ErasureMarks.Mark mark, Operation operation) {
        this.parts = parts;
        this.mark = mark;
        Clock clock = parts.background().clock();
        startedNanos = clock.nanos();
        Snapshots snapshots = parts.snapshots();
        parts.profiles().discardBefore(mark.clearBeforeMillis());
        snapshots.keySampler().discardOlder(clock.wallMillis() - mark.clearBeforeMillis(), clock);
        snapshots.catalog().all().forEach(collection -> snapshots.plans().clear(collection.ident()));
        store = new StoreEraser(parts.engine(), clock);
        snapshots.eraseSearchIndexes().ifPresent(done -> pending.add(new Condition(ErasureHold.SEARCH, done)));
        pending.add(new Condition(ErasureHold.RAFT_LOG, () -> discardLog(operation)));
    }

    /** Does what is possible now, and returns what the pass is waiting for. It has finished if that is nothing. */
    List<ErasureHold> advance(Operation operation) throws IOException {
        parts.engine().files().checkNotFrozen("erase deleted data");
        if (!compacted && store.isReleased()) {
            compact(operation);
            compacted = true;
        }
        pending.removeIf(condition -> condition.isMet().getAsBoolean());
        return Stream.concat(
                        compacted ? Stream.empty() : Stream.of(ErasureHold.CURSOR),
                        pending.stream().map(Condition::hold))
                .distinct()
                .toList();
    }

    private void compact(Operation operation) throws IOException {
        store.compact(step -> {
            operation.checkAlive();
            long began = parts.background().clock().nanos();
            if (step.getAsBoolean()) {
                parts.background().pace(began, operation);
            } else {
                operation.sleep(LISTING_WAIT);
            }
        });
        parts.machine().restartJournal();
        store.renewManifest(parts.machine()::touch);
        pending.add(new Condition(ErasureHold.CURSOR, store.replacedFilesDeleted()));
        Path directory = parts.directory();
        awaitDeletion(ErasureHold.CURSOR, directory.resolve("spill"), "(run|rows)-\\d+");
        awaitDeletion(ErasureHold.BACKUP, directory.resolve("ostraka.checkpoints"), ".*");
        awaitDeletion(ErasureHold.DAMAGED, directory, "ostraka\\.damaged.*");
        awaitDeletion(ErasureHold.DIVERGED, directory, "ostraka\\.diverged-.*");
        for (Path group : Directories.list(parts.replication().raftDirectory(), "[0-9a-f-]{36}")) {
            awaitDeletion(ErasureHold.RAFT_LOG, group.resolve("tmp"), ".*");
            awaitDeletion(ErasureHold.RAFT_LOG, group.resolve("sm"), "checkpoint_.*");
        }
    }

    private void awaitDeletion(ErasureHold hold, Path directory, String names) throws IOException {
        List<Path> present = Directories.list(directory, names);
        pending.add(new Condition(hold, () -> present.stream().allMatch(Files::notExists)));
    }

    private boolean discardLog(Operation operation) {
        Optional<RaftGroup> raft = parts.replication().raft().get();
        try {
            return raft.isEmpty()
                    || !raft.get().log().end().incarnation().equals(mark.incarnation())
                    || raft.get()
                            .log()
                            .discardThrough(
                                    mark.index(),
                                    () -> parts.replication().requestNoop().accept(operation));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
