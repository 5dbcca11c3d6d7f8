package io.ostraka.router.command;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.WriteConcernGate;
import io.ostraka.command.request.read.FindRequest;
import io.ostraka.command.request.write.BulkWriteRequest;
import io.ostraka.command.request.write.BulkWriteResults;
import io.ostraka.command.request.write.DeleteRequest;
import io.ostraka.command.request.write.InsertRequest;
import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.run.ChargedStream;
import io.ostraka.query.timeseries.BucketInsert;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.StreamCursor;
import io.ostraka.router.write.RoutedWrites;
import io.ostraka.router.write.ShardWriteConcern;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * {@code insert}, {@code update}, {@code delete} and {@code bulkWrite} on a cluster. Statements keep the client's numbers, so that the shards
 * recognise those they have run.
 */
final class WriteCommands {
    private final NameResolver names;
    private final RoutedWrites writes;
    private final ConfigWrites config;
    private final ShardWriteConcern concern;
    private final CursorRegistry cursors;

    WriteCommands(
            NameResolver names,
            RoutedWrites writes,
            ConfigWrites config,
            ShardWriteConcern concern,
            CursorRegistry cursors) {
        this.names = names;
        this.writes = writes;
        this.config = config;
        this.concern = concern;
        this.cursors = cursors;
    }

    List<Command<?>> all() {
        return List.of(new Insert(), new Update(), new Delete(), new BulkWrite());
    }

    private final class Insert extends DeclaredCommand<InsertRequest> {
        Insert() {
            super(CrudSpecs.INSERT);
        }

        @Override
        public RawDocument run(InsertRequest request, Operation operation) {
            return switch (names.resolve(new Namespace(request.database(), request.collection()), operation)) {
                case ResolvedName.ConfigCollection _ -> config.insert(request, operation);
                case ResolvedName.Buckets buckets -> insertBuckets(request, buckets, operation);
                default -> writes.insert(request, request.ordered(), operation);
            };
        }
    }

    private final class Update extends DeclaredCommand<UpdateRequest> {
        Update() {
            super(CrudSpecs.UPDATE);
        }

        @Override
        public RawDocument run(UpdateRequest request, Operation operation) {
            if (request.hasMulti()) {
                operation.writes().markMultiDocument();
            }
            return switch (names.resolve(new Namespace(request.database(), request.collection()), operation)) {
                case ResolvedName.ConfigCollection _ -> config.update(request, operation);
                case ResolvedName.View _ ->
                    writes.reject(request, ResolvedName.View.notWritable(request.namespace()), operation);
                case ResolvedName.UserCollection _ -> writes.update(request, operation);
            };
        }
    }

    private final class Delete extends DeclaredCommand<DeleteRequest> {
        Delete() {
            super(CrudSpecs.DELETE);
        }

        @Override
        public RawDocument run(DeleteRequest request, Operation operation) {
            if (request.hasMulti()) {
                operation.writes().markMultiDocument();
            }
            return switch (names.resolve(new Namespace(request.database(), request.collection()), operation)) {
                case ResolvedName.ConfigCollection _ -> config.delete(request, operation);
                case ResolvedName.View _ ->
                    writes.reject(request, ResolvedName.View.notWritable(request.namespace()), operation);
                case ResolvedName.UserCollection _ -> writes.delete(request, operation);
            };
        }
    }

    private final class BulkWrite extends DeclaredCommand<BulkWriteRequest> {
        private final Insert insert = new Insert();
        // An update or delete that matches nothing may send no write that carries the concern.
        private final Command<UpdateRequest> update = new WriteConcernGate<>(new Update(), concern);
        private final Command<DeleteRequest> delete = new WriteConcernGate<>(new Delete(), concern);

        BulkWrite() {
            super(CrudSpecs.BULK_WRITE);
        }

        @Override
        public RawDocument run(BulkWriteRequest request, Operation operation) {
            BulkWriteResults results = BulkWriteResults.of(request, this::run, writes.combiner(), operation);
            BatchReply batch = BatchReply.first(
                    BulkWriteRequest.NAMESPACE, request.batchSize().orElse(FindRequest.FIRST_BATCH));
            return results.reply(rows -> cursors.open(
                    new StreamCursor(operation, _ -> ChargedStream.ofListing(rows)),
                    BulkWriteRequest.NAMESPACE,
                    batch,
                    false,
                    false,
                    operation));
        }

        private RawDocument run(BulkWriteRequest.Kind kind, Fields fields, Operation part) {
            ConfigPassage.rejectInTransaction(part);
            return switch (kind) {
                case INSERT -> insert.run(InsertRequest.parse(fields), part);
                case UPDATE -> update.run(UpdateRequest.parse(fields), part);
                case DELETE -> delete.run(DeleteRequest.parse(fields), part);
            };
        }
    }

    /** Unpacks buckets on the router, because their measurements can belong to several shards. */
    private RawDocument insertBuckets(InsertRequest request, ResolvedName.Buckets buckets, Operation operation) {
        RawDocument command = new RawBuilder()
                .put("insert", buckets.source().collection())
                .elements(Forward.without(operation.request(), Set.of("insert", "documents"))
                        .build())
                .build();
        // Statement numbers refer to buckets, so the measurements are not sent as a retryable write.
        Operation part = operation.part(
                "insert",
                command,
                operation.isInTransaction()
                        ? operation.options()
                        : operation.options().ofWrite(request.database()));
        return BucketInsert.run(
                buckets.layout(),
                request.documents(),
                request.ordered(),
                measurements -> new Insert()
                        .run(
                                InsertRequest.parse(new Fields(
                                        "insert", request.database(), command, Map.of("documents", measurements))),
                                part));
    }
}
