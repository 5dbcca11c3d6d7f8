package io.ostraka.sharding.command;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A command between processes whose reply is made as raw bytes.
 *
 * @param <R> the request
 */
public record RawCommand<R>(String name, Function<Fields, R> grammar, BiFunction<R, Operation, RawDocument> rule)
        implements Command<R> {
    @Override
    public CommandRequirements needs() {
        return CommandRequirements.internal(CommandRequirements.Kind.CONTROL);
    }

    @Override
    public R parse(Fields fields) {
        return grammar.apply(fields);
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        return rule.apply(request, operation);
    }
}
