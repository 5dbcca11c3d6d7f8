package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.OpenCursor;
import io.ostraka.command.request.read.AggregateRequest;
import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.command.watch.ResumeToken;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.EventPipeline;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.watch.StreamOpener;
import io.ostraka.router.watch.StreamSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonNull;

/**
 * Implements {@code $changeStream} on a router. The shards run the client's stages, except with {@code updateLookup}: the document
 * may have moved to another shard, so the router looks it up and then runs them.
 */
final class WatchOnCluster {
    /** Finds a document by its document key, wherever it is now. */
    @FunctionalInterface
    interface Lookup {
        DocumentStream find(Namespace namespace, RawDocument filter, Operation operation);
    }

    private final ClusterServices services;
    private final StreamOpener streams;
    private final Lookup lookup;

    WatchOnCluster(ClusterServices services, Lookup lookup) {
        this.services = services;
        this.lookup = lookup;
        streams = new StreamOpener(services);
    }

    static boolean concerns(AggregateRequest request) {
        return !request.pipeline().isEmpty()
                && "$changeStream".equals(request.pipeline().getFirst().firstName());
    }

    RawDocument run(AggregateRequest request, Operation operation) {
        OpenCursor stream = streams.open(parse(request, operation), operation);
        BatchReply batch = BatchReply.first(request.namespace(), request.firstBatch());
        return services.cursors().open(stream, request.namespace(), batch, false, false, operation);
    }

    /** Returns the shards that a stream reads once it has caught up. */
    Set<ShardId> shards(StreamSpec spec, Operation operation) {
        return streams.shards(spec, operation);
    }

    StreamSpec parse(AggregateRequest request, Operation operation) {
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
        return new StreamSpec(
                request,
                watched,
                EventCondition.of(
                        stages, watched, Collation.of(request.collation()).isSimple()),
                watched.after() == ChangeStreamRequest.After.LOOKUP
                        ? Optional.of((event, reader) -> rest.apply(withDocument(event, reader)))
                        : Optional.empty());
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
