package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.function.BiFunction;
import org.bson.BsonDocument;

/** A command implemented by one function from its fields to a reply. It accepts unknown fields. */
public record SimpleCommand(
        String name,
        List<String> aliases,
        CommandRequirements needs,
        BiFunction<Fields, Operation, BsonDocument> answer)
        implements Command<Fields> {
    public SimpleCommand(String name, CommandRequirements needs, BiFunction<Fields, Operation, BsonDocument> answer) {
        this(name, List.of(), needs, answer);
    }

    @Override
    public Fields parse(Fields fields) {
        return fields.ignoreUnknown();
    }

    @Override
    public RawDocument run(Fields fields, Operation operation) {
        return RawDocument.of(answer.apply(fields, operation));
    }
}
