package io.ostraka.replicaset;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the members of a Raft group that a forced reconfiguration has replaced. The new group names the old one when it
 * rejects their requests. They then keep their data, but serve nothing. Thread-safe.
 */
@NullMarked
public final class SupersededGroups {
    /** The field of a reply, and the ID of the stored document, that lists the replaced groups. */
    public static final String FIELD = "superseded";

    private static final Logger LOG = LoggerFactory.getLogger(SupersededGroups.class);

    private final ReplicaSet set;
    private final AtomicBoolean stopping = new AtomicBoolean();

    private volatile boolean superseded;
    private boolean closed;

    SupersededGroups(ReplicaSet set) {
        this.set = set;
        superseded = isMarked(set.parts().folder());
    }

    private static Path marker(Path member) {
        return RaftFolder.of(member).resolve(FIELD);
    }

    static boolean isMarked(Path member) {
        return Files.exists(marker(member));
    }

    /** Whether this member's own group was replaced. */
    boolean isSuperseded() {
        return superseded;
    }

    public BsonArray all() {
        return set.parts()
                .data()
                .find(new BsonString(FIELD))
                .map(stored -> stored.getArray("groups"))
                .orElseGet(BsonArray::new);
    }

    /** Stores a configuration together with the group that it replaces, and the documents of the operator's decision. */
    void record(UUID replaced, StoredConfig next, List<BsonDocument> decision, Operation operation) {
        BsonArray groups = all();
        groups.add(new BsonString(replaced.toString()));
        BsonDocument list = new BsonDocument("_id", new BsonString(FIELD)).append("groups", groups);
        List<BsonDocument> documents = new ArrayList<>(decision);
        documents.add(list);
        documents.add(next.toBson());
        set.parts().data().write(documents, List.of(), operation);
    }

    /** Handles another member's list. The calling thread belongs to the group, so it cannot close it. */
    void received(BsonArray groups) {
        set.raft()
                .filter(raft ->
                        groups.contains(new BsonString(raft.incarnation().toString())))
                .ifPresent(raft -> {
                    raft.elections().withhold(true);
                    if (stopping.compareAndSet(false, true)) {
                        Async.platformExecutor("superseded").execute(() -> {
                            try {
                                stop(raft.incarnation());
                            } finally {
                                stopping.set(false);
                            }
                        });
                    }
                });
    }

    /** Leaves a group for good, if this member is still in it. */
    synchronized void stop(UUID group) {
        if (!closed
                && set.raft().filter(raft -> raft.incarnation().equals(group)).isPresent()) {
            superseded = true;
            set.leaveGroup();
            LogEvent.log(
                    LOG.atError(),
                    20_001_003,
                    "A forced reconfiguration has replaced this member's replica set. Unless it kept this member, see docs/runbooks/lost-majority.md");
            try {
                Durable.replace(marker(set.parts().folder()), "");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Waits for a running {@link #stop}, and prevents later ones. A host may then put another member in the directory. */
    synchronized void close() {
        closed = true;
    }

    /** Prepares a survivor for the new group, whose checkpoint will replace its data. The marker stays until it has joined. */
    synchronized void discardLog() {
        try {
            if (superseded) {
                Path directory = RaftFolder.of(set.parts().folder());
                set.parts().engine().flush(); // A restart can no longer replay the log.
                for (Path file : Directories.list(directory, "(?!" + FIELD + "$).*")) {
                    Directories.delete(file);
                }
                RaftGroup.allowResync(
                        directory, set.parts().data().state().applied().incarnation());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    synchronized void clear() {
        try {
            if (Files.deleteIfExists(marker(set.parts().folder()))) {
                Durable.sync(RaftFolder.of(set.parts().folder()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        superseded = false;
    }
}
