package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import java.util.List;
import java.util.Optional;

/** A decorator that shares another command's name, requirements and parser. */
public interface CommandDecorator<R> extends Command<R> {
    Command<R> inner();

    @Override
    default String name() {
        return inner().name();
    }

    @Override
    default List<String> aliases() {
        return inner().aliases();
    }

    @Override
    default CommandRequirements needs() {
        return inner().needs();
    }

    @Override
    default boolean is(CommandTrait trait) {
        return inner().is(trait);
    }

    @Override
    default boolean inTransactions() {
        return inner().inTransactions();
    }

    @Override
    default boolean readsChangeStream(RawDocument request) {
        return inner().readsChangeStream(request);
    }

    @Override
    default Optional<Deadline> cursorDeadline(RawDocument request) {
        return inner().cursorDeadline(request);
    }

    @Override
    default R parse(Fields fields) {
        return inner().parse(fields);
    }
}
