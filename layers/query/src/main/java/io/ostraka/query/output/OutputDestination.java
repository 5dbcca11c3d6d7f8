package io.ostraka.query.output;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The catalog and write operations with which {@link OutputWriter} writes to a member or to a cluster. */
@NullMarked
public interface OutputDestination {
    /** Returns a collection's options, or empty if it does not exist. */
    Optional<BsonDocument> options(Namespace namespace, Operation operation);

    /** Runs the {@code create} command that is the body of {@code command}. */
    void create(Operation command);

    /** Creates an empty collection with the options and indexes of {@code target}, if that exists. */
    void createLike(Namespace temporary, Namespace target, Operation operation);

    /** Atomically replaces {@code target} with {@code temporary}. */
    void replace(Namespace temporary, Namespace target, Operation operation);

    /** Drops a temporary collection in a new operation, because the pipeline's may have been killed. */
    void discard(Namespace temporary);

    /** Runs the {@code insert} command that is the body of {@code command}, and returns its reply. */
    RawDocument insert(Namespace target, List<RawDocument> documents, Operation command);

    /** Runs the {@code update} command that is the body of {@code command}, and returns its reply. */
    RawDocument update(Namespace target, List<RawDocument> statements, Operation command);

    /** Returns the shard key fields; none if the collection is unsharded. */
    List<FieldPath> shardKey(Namespace target, Operation operation);

    /** Whether a unique index without a partial filter has exactly these fields. */
    boolean hasUniqueIndex(Namespace target, Set<FieldPath> fields, Operation operation);

    /** Runs the work that creates a temporary collection and renames or drops it. */
    default void withTemporary(Namespace temporary, Runnable work) {
        work.run();
    }
}
