package io.ostraka.node.command.support;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.bson.BsonDocument;

/** A command built from a parser and a handler. */
public record ParsedCommand<R>(
        String name,
        CommandRequirements needs,
        Function<Fields, R> grammar,
        BiFunction<R, Operation, BsonDocument> rule)
        implements Command<R> {
    public static <R> ParsedCommand<R> admin(
            String name,
            CommandRequirements.Kind kind,
            Function<Fields, R> grammar,
            BiFunction<R, Operation, BsonDocument> rule) {
        return new ParsedCommand<>(name, CommandRequirements.admin(name, kind), grammar, rule);
    }

    public static <R> ParsedCommand<R> internal(
            String name, Function<Fields, R> grammar, BiFunction<R, Operation, BsonDocument> rule) {
        return new ParsedCommand<>(name, CommandRequirements.internal(CommandRequirements.Kind.CONTROL), grammar, rule);
    }

    @Override
    public R parse(Fields fields) {
        return grammar.apply(fields);
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        return RawDocument.of(rule.apply(request, operation));
    }
}
