package io.ostraka.node.command.read;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.request.read.FileMd5Request;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.FileMd5;
import java.util.List;
import java.util.Map;

/** {@code filemd5}: see {@link FileMd5Request}. */
public final class FileMd5Command extends DeclaredCommand<FileMd5Request> {
    private final AggregateCommand aggregate;

    public FileMd5Command(AggregateCommand aggregate) {
        super(CrudSpecs.FILEMD5);
        this.aggregate = aggregate;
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
