package io.ostraka.node.command.read;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.AggregateRequest;
import io.ostraka.command.request.FileMd5Request;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.FileMd5;
import java.util.List;
import java.util.Map;

/** {@code filemd5}: see {@link FileMd5Request}. */
public final class FileMd5Command implements Command<FileMd5Request> {
    private final AggregateCommand aggregate;

    public FileMd5Command(AggregateCommand aggregate) {
        this.aggregate = aggregate;
    }

    @Override
    public String name() {
        return "filemd5";
    }

    @Override
    public CommandRequirements needs() {
        return CommandRequirements.database("find", CommandRequirements.Kind.READ);
    }

    @Override
    public FileMd5Request parse(Fields fields) {
        return FileMd5Request.parse(fields);
    }

    @Override
    public RawDocument run(FileMd5Request request, Operation operation) {
        RawBuilder command = new RawBuilder().put("aggregate", request.collection());
        List<RawDocument> stages = FileMd5.chunks(request.file());
        RawDocument body = command.openArray("pipeline")
                .put("0", stages.get(0))
                .put("1", stages.get(1))
                .close()
                .openDocument("cursor")
                .close()
                .build();
        AggregateRequest reading = AggregateRequest.parse(new Fields("aggregate", request.database(), body, Map.of()));
        try (DocumentStream chunks = aggregate.documents(reading, operation)) {
            return FileMd5.of(chunks);
        }
    }
}
