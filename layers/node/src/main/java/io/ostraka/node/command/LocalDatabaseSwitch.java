package io.ostraka.node.command;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends a command to the replicated store or to the separate store of {@code local}, which is writable in any state.
 * Virtual collections such as the oplog are read from the replicated store.
 *
 * @param ungated the replicated command without the member state check
 * @param shown whether a collection is virtual
 */
record LocalDatabaseSwitch(
        Command<?> replicated, Command<?> ungated, Supplier<Map<String, Command<?>>> local, Predicate<Namespace> shown)
        implements Command<LocalDatabaseSwitch.Routed<?>> {
    static final String LOCAL = "local";

    record Routed<R>(Command<R> command, R request) {
        static <R> Routed<R> parse(Command<R> command, Fields fields) {
            return new Routed<>(command, command.parse(fields));
        }

        RawDocument run(Operation operation) {
            return command.run(request, operation);
        }
    }

    @Override
    public String name() {
        return replicated.name();
    }

    @Override
    public List<String> aliases() {
        return replicated.aliases();
    }

    @Override
    public CommandRequirements needs() {
        return replicated.needs();
    }

    @Override
    public boolean is(CommandTrait trait) {
        return replicated.is(trait);
    }

    @Override
    public Routed<?> parse(Fields fields) {
        if (!fields.database().equals(LOCAL)) {
            return Routed.parse(replicated, fields);
        }
        if (fields.own().isString() && !fields.ownString().isEmpty()) {
            Namespace namespace = new Namespace(LOCAL, fields.ownString());
            if (shown.test(namespace)) {
                if (needs().kind() != CommandRequirements.Kind.READ) {
                    throw ILLEGAL_OPERATION.because("%s is maintained by the server and is read-only", namespace);
                }
                return Routed.parse(ungated, fields);
            }
        }
        if (name().equals("dropDatabase")) {
            throw INVALID_NAMESPACE.because("Cannot drop 'local' database while replication is active");
        }
        return Routed.parse(local.get().get(name()), fields);
    }

    @Override
    public RawDocument run(Routed<?> request, Operation operation) {
        if (operation.isInTransaction() && !request.command().equals(replicated)) {
            // A write to local would apply immediately and survive an abort.
            operation.refuseInTransaction("The database 'local'");
        }
        return request.run(operation);
    }
}
