package io.ostraka.sync.transfer;

import static io.ostraka.sync.client.Bsons.doc;

import com.mongodb.MongoException;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.Digest;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.IdRange;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.state.CollectionState;
import io.ostraka.sync.state.RangeLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Copies collections. The copy is no snapshot: the change stream names whatever changes meanwhile. */
@NullMarked
public record Copier(Sides sides, Runnable guard) {
    /** Copies the unfinished ranges in parallel. */
    void copy(List<CollectionState> collections, Map<String, Definition> wanted) {
        RangeLog log = sides.store().copied();
        List<RangeLog.Task> tasks = new ArrayList<>();
        for (CollectionState state : collections) {
            Definition collection = Objects.requireNonNull(wanted.get(state.namespace()));
            if (collection.isFollowed()) {
                tasks.addAll(
                        log.remaining(sides.source(), state.namespace(), state.generation(), !collection.isCapped()));
            }
        }
        // Adjacent ranges are usually on one shard.
        tasks.sort(Comparator.comparingInt(task -> Integer.reverse(task.index())));
        Progress progress = new Progress("Copying", tasks, sides.output());
        sides.workers().forEach(tasks, task -> {
            Definition collection = Objects.requireNonNull(wanted.get(task.namespace()));
            if (collection.isCapped()) {
                copyCapped(collection, progress);
            } else {
                copyRange(collection, task.range(), progress);
            }
            guard.run();
            log.finish(task);
            sides.workers().progressed();
        });
        if (!tasks.isEmpty()) {
            sides.output()
                    .result("Copied "
                            + (collections.size() == 1
                                    ? collections.getFirst().namespace()
                                    : collections.size() + " collections and views")
                            + ": " + progress.summary() + ".");
        }
    }

    /** Replaces and verifies a collection that has no change stream. The source must be blocked. */
    public void copyAtCutover(Definition collection) {
        SchemaWriter schema = new SchemaWriter(sides.target(), guard);
        schema.drop(collection.namespace());
        schema.create(collection.suspended());
        InsertBuffer inserts = new InsertBuffer(sides.target(), collection, guard, (_, rejected) -> {
            if (!rejected.isEmpty()) {
                throw new SyncException(rejection(collection, rejected));
            }
        });
        Digest expected;
        try (Stream<RawBsonDocument> all = sides.source().scan(collection.namespace(), _ -> {})) {
            expected = all.map(document -> {
                        inserts.add(document);
                        return Digest.unordered(document);
                    })
                    .reduce(Digest.EMPTY, Digest::plus);
        }
        inserts.flush();
        schema.alter(schema.compare(collection.suspended()));
        if (!expected.equals(sides.target().unorderedDigest(collection.namespace()))) {
            throw new SyncException(collection.namespace() + " differs on the target after its copy.");
        }
        sides.output()
                .result("Copied and verified " + collection.namespace() + ": " + expected.count() + " documents.");
    }

    private void copyRange(Definition collection, IdRange range, Progress progress) {
        DocumentRefresher refresher = new DocumentRefresher(sides, collection, guard);
        InsertBuffer inserts = new InsertBuffer(sides.target(), collection, guard, (bytes, rejected) -> {
            // A resumed range finds its own documents.
            DocumentId.groups(rejected.keySet())
                    .forEach(ids -> sides.store().retries().add(collection.namespace(), refresher.refresh(ids)));
            progress.advance(bytes);
            sides.workers().throttle(bytes);
        });
        try (Stream<RawBsonDocument> found = sides.source().scan(collection.namespace(), range::select)) {
            found.forEach(inserts::add);
        }
        inserts.flush();
    }

    private void copyCapped(Definition collection, Progress progress) {
        guard.run();
        sides.target().collection(collection.namespace()).deleteMany(doc());
        InsertBuffer inserts = new InsertBuffer(sides.target(), collection, guard, (bytes, rejected) -> {
            if (!rejected.isEmpty()) {
                throw new MongoException(Failures.WRITE_CONFLICT, rejection(collection, rejected));
            }
            progress.advance(bytes);
            sides.workers().throttle(bytes);
        });
        try (Stream<RawBsonDocument> found =
                sides.source().scan(collection.namespace(), find -> find.hint(doc("$natural", 1)))) {
            found.forEach(inserts::add);
        }
        inserts.flush();
    }

    private static String rejection(Definition collection, Map<DocumentId, String> rejected) {
        Map.Entry<DocumentId, String> first = rejected.entrySet().iterator().next();
        return "The target rejected " + collection.namespace() + " " + first.getKey() + ": " + first.getValue();
    }
}
