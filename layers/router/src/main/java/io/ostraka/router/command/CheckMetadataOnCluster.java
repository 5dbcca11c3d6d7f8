package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.cluster.CatalogRequests.CheckMetadataRequest;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.StreamCursor;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;

/**
 * {@code checkMetadataConsistency}: what is wrong in the catalog, or on shards compared with it.
 *
 * <pre>
 * { checkMetadataConsistency: 1 | name, checkIndexes: b?, dbMetadataLockMaxTimeMS: n?, cursor: {batchSize: n}? }
 * →  a cursor of { type, description, details }
 * </pre>
 *
 * Asked with 1 on {@code admin} of the whole cluster, on another database of that, with a name of one collection. The config servers
 * look at one database at a time, when the cursor comes to it.
 */
final class CheckMetadataOnCluster extends DeclaredCommand<CheckMetadataOnCluster.Request> {
    /** @param check sent to the config servers once for each database */
    record Request(String database, Optional<String> collection, CheckMetadataRequest check, int firstBatch) {
        String namespace() {
            return database + ".$cmd.aggregate";
        }
    }

    private final ClusterServices services;

    CheckMetadataOnCluster(ClusterServices services) {
        super(ShardingSpecs.CHECK_METADATA_CONSISTENCY.withParser(CheckMetadataOnCluster::parseRequest));
        this.services = services;
    }

    private static Request parseRequest(Fields fields) {
        Optional<String> collection = fields.own().isNumber() ? Optional.empty() : Optional.of(fields.collection());
        CheckMetadataRequest check = new CheckMetadataRequest(
                fields.database(),
                fields.bool("checkIndexes", false),
                fields.countLong("dbMetadataLockMaxTimeMS").stream().boxed().findFirst(),
                collection);
        int firstBatch = fields.document("cursor")
                .map(options -> fields.nested("cursor", options).count("batchSize"))
                .orElse(OptionalInt.empty())
                .orElse(Integer.MAX_VALUE);
        return new Request(fields.database(), collection, check, firstBatch);
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        boolean whole = request.database.equals("admin") && request.collection.isEmpty();
        if (!whole && !databases(operation).contains(request.database)) {
            throw NAMESPACE_NOT_FOUND.because("Database %s not found", request.database);
        }
        Iterator<String> databases = (whole ? databases(operation) : List.of(request.database)).iterator();
        return services.cursors()
                .open(
                        new StreamCursor(operation, current -> new Found(request, databases, current)),
                        request.namespace(),
                        BatchReply.first(request.namespace(), request.firstBatch),
                        false,
                        false,
                        operation);
    }

    /** Those that exist, and those of which there are tracked collections all the same. */
    private Collection<String> databases(Operation operation) {
        Set<String> names = new TreeSet<>();
        services.ofConfig("databases", operation)
                .forEach(row -> names.add(row.getString("_id").getValue()));
        services.ofConfig("collections", operation)
                .forEach(row -> names.add(
                        Namespace.parse(row.getString("_id").getValue()).database()));
        return names;
    }

    /** What is found, database by database. */
    private final class Found implements DocumentStream {
        private final Request request;
        private final Iterator<String> databases;
        private final StreamCursor.Current current;
        private final Deque<RawDocument> rows = new ArrayDeque<>();

        Found(Request request, Iterator<String> databases, StreamCursor.Current current) {
            this.request = request;
            this.databases = databases;
            this.current = current;
        }

        @Override
        public RawDocument next() {
            while (rows.isEmpty() && databases.hasNext()) {
                BsonDocument order = request.check.forDatabase(databases.next()).toBson();

                services.config()
                        .order(order, current.operation())
                        .getArray("inconsistencies")
                        .forEach(row -> rows.add(RawDocument.of(row.asDocument())));
            }
            return rows.poll();
        }

        @Override
        public void close() {
            rows.clear();
        }
    }
}
