package io.ostraka.router.write;

import static io.ostraka.core.error.ErrorCode.SHARD_KEY_NOT_FOUND;

import io.ostraka.command.request.write.FilteredStatement;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.GlobalIndexLookup;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.target.BroadcastMonitor;
import io.ostraka.router.target.Target;
import io.ostraka.router.target.Targeter;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Where updates and deletes go. One that names its shard goes there; one of many documents to all that can hold any; one
 * of a single document that may be anywhere to where one was picked. An upsert that finds nothing goes to the owner of
 * the key its document would have.
 */
final class SelectingRoutes {
    /** The document that an upsert makes where nothing matches, and the statement that brings it. */
    record Upsert(RawDocument document, RawDocument statement) {
        ShardId owner(RoutingTable table) {
            return table.ownerOf(table.key().keyOf(document));
        }
    }

    private final ClusterServices services;
    private final Picker picker;
    private final BroadcastMonitor broadcasts;
    private final Variables variables;
    private final Operation operation;

    SelectingRoutes(ClusterServices services, Optional<RawDocument> let, Operation operation) {
        this.services = services;
        this.picker = new Picker(services);
        this.broadcasts = services.gather().broadcasts();
        this.variables = Variables.of(let, services.context(operation));
        this.operation = operation;
    }

    /** @param upsert nothing for a statement that makes no document */
    Route of(FilteredStatement statement, int index, Optional<Supplier<Upsert>> upsert, Routing routing) {
        Route route = select(statement, index, upsert, routing);
        if (!statement.multi() || !IndexedMultiWrite.isNeeded(statement.raw(), routing, operation)) {
            return route;
        }
        return indexed(route);
    }

    private static Route indexed(Route route) {
        return switch (route) {
            case Route.One one -> new Route.Indexed(Set.of(one.shard()), one.statement());
            case Route.Many many -> new Route.Indexed(many.shards(), many.statement());
            case Route.UpdateOrUpsert both -> new Route.UpdateOrUpsert(indexed(both.update()), indexed(both.upsert()));
            default -> route;
        };
    }

    private Route select(FilteredStatement statement, int index, Optional<Supplier<Upsert>> upsert, Routing routing) {
        if (routing.isNowhere()) {
            return new Route.Nothing();
        }
        if (routing.table().isEmpty()) {
            return new Route.One(routing.primary(), statement.raw());
        }
        RoutingTable table = routing.table().get();
        Filter parsed = FilterParser.parseQuery(statement.filter(), variables);
        // A retry of a single write has a later $$NOW, and must still reach the shard that ran the first attempt.
        Filter filter =
                statement.multi() ? services.foldConstants(parsed, routing, statement.collation(), operation) : parsed;
        Optional<ShardId> owner = Targeter.ownerByEquality(table, filter);
        if (owner.isPresent() && routing.collation(statement.collation()).isSimple()) {
            return new Route.One(owner.get(), statement.raw());
        }
        Target target = broadcasts.target(routing, filter, statement.collation(), operation);
        Optional<ShardId> fresh = upsert.isPresent() && statement.multi()
                ? Optional.of(upsert.get().get().owner(table))
                : Optional.empty();
        if (fresh.isPresent()) {
            // Only where all that matches lies on the shard of the new document can one shard decide to make it.
            // Counting shards that could hold only invalid UTF-8 would reject most non-ASCII ranges on an earlier key.
            if (Targeter.ofValidText(routing, filter, statement.collation())
                    .shards()
                    .equals(Set.of(fresh.get()))) {
                Route toOwner = new Route.One(fresh.get(), statement.raw());
                return target.isSingle()
                        ? toOwner
                        : new Route.UpdateOrUpsert(
                                new Route.Many(target.shards(), narrowed(statement, statement.filter())), toOwner);
            }
            throw SHARD_KEY_NOT_FOUND.because(
                    "An upsert with multi: true must specify the full shard key %s in its filter", table.key());
        }
        if (target.isSingle() && upsert.isEmpty()) {
            return new Route.One(target.single(), statement.raw());
        }
        if (statement.multi()) {
            return new Route.Many(
                    new GlobalIndexLookup(services, routing, operation)
                            .forWrite(target.shards(), filter, statement.collation(), Optional.empty()),
                    statement.raw());
        }
        Picker.Query query = new Picker.Query(
                statement.filter(),
                filter,
                statement.sort().orElse(RawDocument.EMPTY),
                statement.collation(),
                statement.hint());
        Picker.Pick pick = picker.pick(
                routing, target.shards(), upsert.map(made -> () -> made.get().owner(table)), query, index, operation);
        Optional<Picker.Found> found = pick.found();
        if (found.isPresent()) {
            return new Route.Picked(
                    found.get().shard(), narrowed(statement, found.get().filter(statement.filter())), pick);
        }
        return upsert.map(Supplier::get)
                .<Route>map(made -> new Route.Picked(made.owner(table), made.statement(), pick))
                .orElseGet(Route.Nothing::new);
    }

    /** Returns a statement with the given filter, and without its upsert and sort options. */
    private static RawDocument narrowed(FilteredStatement statement, RawDocument filter) {
        RawBuilder narrowed = new RawBuilder(statement.raw().size() + filter.size()).put("q", filter);
        RawCursor field = statement.raw().cursor();
        while (field.next()) {
            if (!field.nameEquals("q") && !field.nameEquals("upsert") && !field.nameEquals("sort")) {
                narrowed.element(field);
            }
        }
        return narrowed.build();
    }
}
