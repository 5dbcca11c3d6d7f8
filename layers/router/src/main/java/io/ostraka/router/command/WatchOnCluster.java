package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.EventPipeline;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.watch.OpenStreams;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.bson.BsonNull;

/**
 * {@code $changeStream} on a cluster: a stream on every shard, merged here. The client's stages run on the shards, unless
 * documents are looked up first, which may be on another shard by then: then they run here.
 */
final class WatchOnCluster {
    /** Finds a document by its document key, wherever it is now. */
    @FunctionalInterface
    interface Lookup {
        DocumentStream find(Namespace namespace, RawDocument filter, Operation operation);
    }

    private final ClusterServices services;
    private final OpenStreams streams;
    private final Lookup lookup;

    WatchOnCluster(ClusterServices services, Lookup lookup) {
        this.services = services;
        this.lookup = lookup;
        streams = new OpenStreams(services);
    }

    static boolean concerns(AggregateRequest request) {
        return !request.pipeline().isEmpty()
                && "$changeStream".equals(request.pipeline().getFirst().firstName());
    }

    RawDocument run(AggregateRequest request, Operation operation) {
        operation.refuseInTransaction("$changeStream");
        ChangeStreamRequest watched = ChangeStreamRequest.parse(
                request.database(),
                request.collection(),
                request.pipeline().getFirst().get("$changeStream"),
                false);
        List<RawDocument> stages =
                request.pipeline().subList(1, request.pipeline().size());
        RunContext context = services.context(operation.unhurried()).with(Collation.of(request.collation()));
        EventPipeline rest = EventPipeline.parse(
                stages,
                watched.before() == ChangeStreamRequest.Before.REQUIRED,
                Variables.of(request.let(), context),
                context,
                (id, fragment) -> ResumeToken.of(id).fragment(fragment).toRaw());
        boolean here = watched.after() == ChangeStreamRequest.After.LOOKUP;
        Optional<BiFunction<RawDocument, Operation, List<RawDocument>>> finish =
                here ? Optional.of((event, reader) -> rest.apply(withDocument(event, reader))) : Optional.empty();
        OpenCursor stream = streams.open(request, watched, stages, finish, operation);
        BatchReply batch = BatchReply.first(request.namespace(), request.firstBatch());
        return services.cursors().open(stream, request.namespace(), batch, false, false, operation);
    }

    /** An event of an update with the document as it is now. */
    private RawDocument withDocument(RawDocument event, Operation operation) {
        if (!event.find("operationType").string().equals("update")) {
            return event;
        }
        RawDocument ns = event.find("ns").document();
        Namespace namespace =
                new Namespace(ns.find("db").string(), ns.find("coll").string());
        RawBuilder filter = new RawBuilder(128);
        RawCursor field = event.find("documentKey").document().cursor();
        while (field.next()) {
            filter.openDocument(field.name()).value("$eq", field).close();
        }
        RawDocument found;
        // A secondary may not have applied the event yet.
        try (DocumentStream documents = lookup.find(namespace, filter.build(), operation.onPrimary())) {
            found = documents.next();
        }
        RawBuilder full = new RawBuilder(event.size() + (found == null ? 32 : found.size() + 32));
        RawCursor each = event.cursor();
        while (each.next()) {
            if (each.nameEquals("ns")) {
                if (found == null) {
                    full.put("fullDocument", BsonNull.VALUE);
                } else {
                    full.put("fullDocument", found);
                }
            }
            full.element(each);
        }
        return full.build();
    }
}
