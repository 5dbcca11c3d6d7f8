package io.ostraka.node.command.support;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.List;
import org.bson.BsonDocument;

/** A source stage that does not read a collection's documents, such as {@code $collStats}. */
@FunctionalInterface
public interface SourceStage {
    /** Returns the stage's documents for a snapshot, a namespace and the stage's options. */
    List<RawDocument> documents(
            SnapshotOpener.Opened opened, String namespace, BsonDocument options, Operation operation);
}
