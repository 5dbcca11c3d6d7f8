package io.ostraka.sharding;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandDecorator;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.replicaset.ReplicaSet;
import org.jspecify.annotations.NullMarked;

/** Rejects a shard's command on a secondary. A caller keeps using the last member that replied, however far it lags. */
@NullMarked
record PrimaryOnly<R>(Command<R> inner, ReplicaSet set) implements CommandDecorator<R> {
    /** Wraps internal commands and writes. An operator's diagnostic commands run on any member. */
    static Command<?> of(Command<?> command, ReplicaSet set) {
        CommandRequirements needs = command.needs();
        return needs.action().equals("internal") || needs.kind() == CommandRequirements.Kind.WRITE
                ? new PrimaryOnly<>(command, set)
                : command;
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        if (set.group().leadership().isEmpty()) {
            throw set.notPrimary();
        }
        return inner.run(request, operation);
    }
}
