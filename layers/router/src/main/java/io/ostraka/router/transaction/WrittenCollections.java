package io.ostraka.router.transaction;

import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.PlacementVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a transaction from writing to two collections of the same name. Its locks delay a drop or rename only on the shards
 * that it has written to; on the others, the name can already be free or reused. Not thread-safe.
 */
@NullMarked
final class WrittenCollections {
    private record Target(String namespace, Generation generation) {}

    private final Map<String, Generation> generations = new HashMap<>();

    /** Records a command that a shard has accepted. */
    void add(String database, RawDocument command) {
        target(database, command)
                .filter(target -> !target.generation.isUntracked())
                .ifPresent(target -> generations.put(target.namespace, target.generation));
    }

    /** Returns an error if the command writes to another generation than an earlier one did. */
    Optional<CommandException> conflict(String database, RawDocument command) {
        return target(database, command)
                .filter(target -> !generations
                        .getOrDefault(target.namespace, target.generation)
                        .equals(target.generation))
                .map(target -> ErrorCode.WRITE_CONFLICT.because(
                        "Collection %s was dropped, renamed or given another shard key during the transaction. Retry the transaction.",
                        target.namespace));
    }

    void clear() {
        generations.clear();
    }

    private static Optional<Target> target(String database, RawDocument command) {
        RawCursor first = command.cursor();
        if (first.next() && CrudSpecs.isDocumentWrite(first.name()) && first.value() instanceof BsonString collection) {
            return Optional.ofNullable(command.find("shardVersion"))
                    .map(version -> new Target(
                            database + "." + collection.getValue(),
                            PlacementVersion.of(version.document()).generation()));
        }
        return Optional.empty();
    }
}
