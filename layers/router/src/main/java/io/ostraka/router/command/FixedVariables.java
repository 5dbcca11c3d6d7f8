package io.ostraka.router.command;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTrait;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.router.gather.ClusterServices;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Evaluates a {@code let} with a script or {@code $rand} once, so that targeting and every shard use the same values. */
@NullMarked
public record FixedVariables<R>(Command<R> inner, ClusterServices services)
        implements Command<FixedVariables.Request<R>> {
    /** A parsed request and its source. */
    public record Request<R>(R parsed, Fields fields) {}

    public static List<Command<?>> wrap(List<Command<?>> commands, ClusterServices services) {
        return commands.stream()
                .<Command<?>>map(command -> command.is(CommandTrait.QUERY) || command.is(CommandTrait.DOCUMENT_WRITE)
                        ? new FixedVariables<>(command, services)
                        : command)
                .toList();
    }

    @Override
    public Request<R> parse(Fields fields) {
        return new Request<>(inner.parse(fields), fields);
    }

    @Override
    public RawDocument run(Request<R> request, Operation operation) {
        RawCursor let = request.fields.body().find("let");
        if (let == null || !let.isDocument() || !ChargedStream.namesRandomOperator(let.document())) {
            return inner.run(request.parsed, operation);
        }
        Variables values = Variables.of(let.document().toBson(), services.context(operation));
        RawBuilder fixed = new RawBuilder();
        for (RawCursor field = request.fields.body().cursor(); field.next(); ) {
            if (!field.nameEquals("let")) {
                fixed.element(field);
            }
        }
        RawDocument body = fixed.put("let", values.toLet()).build();
        return inner.run(inner.parse(request.fields.withBody(body)), operation.part(name(), body, operation.options()));
    }

    @Override
    public String name() {
        return inner.name();
    }

    @Override
    public List<String> aliases() {
        return inner.aliases();
    }

    @Override
    public CommandRequirements needs() {
        return inner.needs();
    }

    @Override
    public boolean is(CommandTrait trait) {
        return inner.is(trait);
    }

    @Override
    public boolean inTransactions() {
        return inner.inTransactions();
    }

    @Override
    public boolean readsChangeStream(RawDocument request) {
        return inner.readsChangeStream(request);
    }
}
