package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Waits for the write concern after a command that writes. A process wraps its whole command table in it. */
@NullMarked
public record WriteConcernGate<R>(Command<R> inner, Replication replication) implements CommandDecorator<R> {
    public static final String ERROR = "writeConcernError";

    /** Waits for the members that store a command's writes. */
    @FunctionalInterface
    public interface Replication {
        /** Called before a command runs. The result waits afterwards, and returns any {@code writeConcernError}. */
        Supplier<Optional<BsonDocument>> prepare(Command<?> command, RawDocument concern, Operation operation);
    }

    public static List<Command<?>> wrap(Collection<Command<?>> commands, Replication replication) {
        return commands.stream()
                .<Command<?>>map(command -> new WriteConcernGate<>(command, replication))
                .toList();
    }

    /** Whether a request takes a write concern. Commit and abort do, although they are exempt from admission control. */
    static boolean writes(Command<?> command, RawDocument request) {
        return switch (command.needs().kind()) {
            case WRITE -> true;
            case CONTROL -> command.inTransactions() || command.name().equals("setFeatureCompatibilityVersion");
            case READ -> outputStage(request).isPresent();
            case STATELESS -> false;
        };
    }

    /** Returns the {@code $out} or {@code $merge} stage that an aggregate will run, or one with the target of a mapReduce. */
    public static Optional<RawDocument> outputStage(RawDocument request) {
        if ("mapReduce".equalsIgnoreCase(request.firstName())) {
            return Optional.ofNullable(request.get("out"))
                    .flatMap(MapReduceOutput::parse)
                    .map(output -> new RawBuilder().put("$out", output.target()).build());
        }
        Optional<RawDocument> stage = lastOutputStage(request);
        return stage.isPresent() && new Fields("aggregate", "", request, Map.of()).bool("explain", false)
                ? Optional.empty()
                : stage;
    }

    /** Returns the last stage of an aggregate if that is {@code $out} or {@code $merge}, also if it is only explained. */
    static Optional<RawDocument> lastOutputStage(RawDocument request) {
        RawCursor pipeline = request.startsWith("aggregate") ? request.find("pipeline") : null;
        if (pipeline == null || !pipeline.isArray()) {
            return Optional.empty();
        }
        RawDocument last = RawDocument.EMPTY;
        for (RawCursor stage = pipeline.document().cursor(); stage.next(); ) {
            last = stage.isDocument() ? stage.document() : RawDocument.EMPTY;
        }
        return last.find("$out") != null || last.find("$merge") != null ? Optional.of(last) : Optional.empty();
    }

    @Override
    public RawDocument run(R request, Operation operation) {
        Optional<RawDocument> concern = operation.options().writeConcern();
        if (concern.isEmpty() || !needsWait(concern.get()) || !writes(inner, operation.request())) {
            return inner.run(request, operation);
        }
        Supplier<Optional<BsonDocument>> wait = replication.prepare(inner, concern.get(), operation);
        RawDocument reply = inner.run(request, operation);
        if (reply.find(ERROR) != null) {
            return reply;
        }
        Optional<BsonDocument> error;
        try {
            error = wait.get();
        } catch (CommandException failed) {
            error = Optional.of(
                    error(failed, new BsonDocument("writeConcern", concern.get().toBson())));
        }
        return error.map(found ->
                        new RawBuilder().elements(reply).put(ERROR, found).build())
                .orElse(reply);
    }

    /** Every acknowledged write is already on a majority. */
    private static boolean needsWait(RawDocument concern) {
        BsonValue w = concern.get("w");
        return w != null
                && !(w.isString() && w.asString().getValue().equals("majority"))
                && !(w.isNumber() && w.asNumber().longValue() <= 1);
    }

    /** Returns the {@code writeConcernError} for a failed wait. */
    public static BsonDocument error(CommandException cause, BsonDocument info) {
        return new BsonDocument("code", new BsonInt32(cause.number()))
                .append("codeName", new BsonString(cause.codeName()))
                .append("errmsg", new BsonString(String.valueOf(cause.getMessage())))
                .append("errInfo", info);
    }
}
