package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static java.util.Objects.requireNonNull;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.MapReduceOutput;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.MapReduceRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.script.Scripts;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;

/** Implements {@code mapReduce} with the {@code aggregate} of a member or router. */
@NullMarked
public final class MapReduceCommand extends DeclaredCommand<MapReduceRequest> {
    private final Command<AggregateRequest> aggregate;
    private final BiPredicate<Namespace, Operation> isSharded;

    public MapReduceCommand(Command<AggregateRequest> aggregate, BiPredicate<Namespace, Operation> isSharded) {
        super(CrudSpecs.MAP_REDUCE);
        this.aggregate = aggregate;
        this.isSharded = isSharded;
    }

    @Override
    public RawDocument run(MapReduceRequest request, Operation operation) {
        Scripts.checkEnabled("mapReduce");
        MapReduceOutput output = request.output().orElse(null);
        if (output != null
                && output.sharded()
                && !isSharded.test(
                        new Namespace(output.database().orElse(request.database()), output.collection()), operation)) {
            throw INVALID_OPTIONS.because(
                    "Cannot use mapReduce to create a new sharded collection. Shard the target collection first.");
        }
        RawDocument reply = aggregate.run(
                AggregateRequest.parse(request.aggregateFields()),
                operation.part("aggregate", request.aggregate(), operation.options()));
        return output == null ? inline(reply) : written(output);
    }

    private static RawDocument inline(RawDocument reply) {
        RawCursor first = field(field(reply, "cursor"), "firstBatch").cursor();
        return new RawBuilder()
                .putArray("results", first.next() ? field(first.document(), "results") : RawDocument.EMPTY)
                .build();
    }

    private static RawDocument field(RawDocument document, String name) {
        return requireNonNull(document.find(name)).document();
    }

    private static RawDocument written(MapReduceOutput output) {
        RawBuilder reply = new RawBuilder();
        output.database()
                .ifPresentOrElse(
                        database -> reply.openDocument("result")
                                .put("db", database)
                                .put("collection", output.collection())
                                .close(),
                        () -> reply.put("result", output.collection()));
        return reply.build();
    }
}
