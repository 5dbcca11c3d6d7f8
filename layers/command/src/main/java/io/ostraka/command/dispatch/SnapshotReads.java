package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * Assigns an {@code atClusterTime} to a snapshot read that has none, and returns it for the session's later reads.
 *
 * @param times chooses a time for each attempt; an expired time is retried with a later one
 */
public record SnapshotReads<R>(Command<R> inner, Times times) implements CommandDecorator<R> {
    /** Chooses a snapshot's cluster time. */
    @FunctionalInterface
    public interface Times {
        BsonTimestamp choose(Operation operation);
    }

    private static final int ATTEMPTS = 8;

    /** Decorates the commands that support snapshot reads. */
    public static List<Command<?>> wrap(List<Command<?>> commands, Times times) {
        return commands.stream()
                .<Command<?>>map(command -> wrap(command, times))
                .toList();
    }

    private static <R> Command<R> wrap(Command<R> command, Times times) {
        return command.is(CommandTrait.QUERY) && command.is(CommandTrait.AT_SNAPSHOT)
                ? new SnapshotReads<>(command, times)
                : command;
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        Optional<RawDocument> concern = operation
                .options()
                .readConcern()
                .filter(asked -> new BsonString("snapshot").equals(asked.get("level")));
        // A router has already chosen the time and reports it to the client.
        if (concern.isEmpty()
                || operation.isInTransaction()
                || operation.client().ofCluster()) {
            return inner.run(request, operation);
        }
        if (concern.get().get("atClusterTime") instanceof BsonTimestamp given) {
            return told(inner.run(request, operation), given);
        }
        for (int attempt = 0; ; attempt++) {
            try {
                BsonTimestamp time = times.choose(operation);
                return told(inner.run(request, at(time, operation)), time);
            } catch (CommandException passed) {
                if (!RetryLabels.needsNewSnapshot(passed.code()) || attempt == ATTEMPTS - 1) {
                    throw passed;
                }
            }
        }
    }

    private static Operation at(BsonTimestamp time, Operation operation) {
        RawDocument concern = new RawBuilder()
                .put("level", "snapshot")
                .put("atClusterTime", time)
                .build();
        RawBuilder body = new RawBuilder(operation.request().size() + 64);
        RawCursor field = operation.request().cursor();
        while (field.next()) {
            if (!field.nameEquals("readConcern")) {
                body.element(field);
            }
        }
        return operation.part(
                operation.command(),
                body.put("readConcern", concern).build(),
                operation.options().withReadConcern(concern));
    }

    private static RawDocument told(RawDocument reply, BsonTimestamp time) {
        RawCursor cursor = reply.find("cursor");
        if (cursor == null) {
            return new RawBuilder(reply.size() + 32)
                    .elements(reply)
                    .put("atClusterTime", time)
                    .build();
        }
        RawBuilder whole = new RawBuilder(reply.size() + 32);
        RawCursor field = reply.cursor();
        while (field.next()) {
            if (field.nameEquals("cursor")) {
                whole.openDocument("cursor")
                        .elements(field.document())
                        .put("atClusterTime", time)
                        .close();
            } else {
                whole.element(field);
            }
        }
        return whole.build();
    }
}
