package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.number;
import static io.ostraka.router.monitor.Replies.text;

import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Tenant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Estimates which shapes and applications take each tenant's time on one router, in the periods of {@link QueryCosts}. Thread-safe. */
@NullMarked
final class TenantShapes {
    /** The internal command that returns one router's totals. Its value lists the databases. */
    static final String COMMAND = "_tenantShapes";

    static final int MAX_ENTRIES = 1_000;

    private static final Set<String> REJECTABLE = Set.of("find", "aggregate", "distinct");

    /** The requests that one entry of {@code rejectFrom} would reject. */
    record Source(Tenant tenant, QueryCosts.Shape shape, String appName, String user) {}

    /** The time of a source. */
    record Cost(Source source, long nanos) {
        /** Describes the shape, with the commands that reject it for this tenant and accept it again if that is possible. */
        Document describe() {
            QueryCosts.Shape shape = source.shape();
            Document described = new Document("ns", shape.namespace())
                    .append("command", shape.command())
                    .append("filter", shape.text())
                    .append("queryShapeHash", shape.hash())
                    .append("appName", source.appName())
                    .append("user", source.user())
                    .append("micros", nanos / 1_000);
            return REJECTABLE.contains(shape.command())
                    ? described
                            .append("rejectCommand", setting(QuerySettings.REJECT_FROM))
                            .append("revertCommand", setting(QuerySettings.ACCEPT_FROM))
                    : described;
        }

        private String setting(String name) {
            BsonDocument client = QuerySettings.client(
                    source.appName(), source.user(), Optional.of(source.tenant().value()));
            return Replies.adminCommand(
                    new Document(QuerySettings.command(source.shape().hash(), name, client)));
        }
    }

    private Map<Source, Long> current = new HashMap<>();
    private Map<Source, Long> previous = Map.of();

    void add(Tenant tenant, QueryCosts.Shape shape, Client client, long nanos) {
        add(new Source(tenant, shape, client.appName().orElse(""), client.userName()), nanos);
    }

    synchronized void add(Source source, long nanos) {
        if (current.size() >= MAX_ENTRIES && !current.containsKey(source)) {
            current.entrySet().stream()
                    .sorted(Map.Entry.comparingByValue())
                    .limit(MAX_ENTRIES / 2)
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(current::remove);
        }
        current.merge(source, nanos, Long::sum);
    }

    synchronized void startGeneration() {
        previous = current;
        current = new HashMap<>();
    }

    /** Returns the totals of both generations, so a source can occur twice. */
    synchronized BsonDocument report(Set<String> databases) {
        BsonArray rows = new BsonArray();
        for (Map<Source, Long> generation : List.of(previous, current)) {
            generation.forEach((source, nanos) -> {
                if (databases.contains(source.tenant().database())) {
                    rows.add(toBson(source).append("nanos", new BsonInt64(nanos)));
                }
            });
        }
        return new BsonDocument("sources", rows);
    }

    private static BsonDocument toBson(Source source) {
        return source.tenant()
                .toBson()
                .append("ns", new BsonString(source.shape().namespace()))
                .append("command", new BsonString(source.shape().command()))
                .append("filter", new BsonString(source.shape().text()))
                .append("hash", new BsonString(source.shape().hash()))
                .append("appName", new BsonString(source.appName()))
                .append("user", new BsonString(source.user()));
    }

    Command<?> command() {
        return CommandSpec.internal(
                        COMMAND,
                        CommandRequirements.Kind.STATELESS,
                        fields -> fields.own().asArray().stream()
                                .map(name -> name.asString().getValue())
                                .collect(Collectors.toSet()))
                .handle((databases, _) -> report(databases));
    }

    /** Adds up the reports of all routers, and returns the costliest source of each tenant. */
    static Map<Tenant, Cost> costliest(List<BsonDocument> reports) {
        Map<Source, Long> totals = new LinkedHashMap<>();
        for (BsonDocument report : reports) {
            for (BsonDocument row : Replies.list(report, "sources")) {
                QueryCosts.Shape shape = new QueryCosts.Shape(
                        text(row, "ns"), text(row, "command"), text(row, "filter"), text(row, "hash"));
                totals.merge(
                        new Source(Tenant.parse(row), shape, text(row, "appName"), text(row, "user")),
                        number(row, "nanos"),
                        Long::sum);
            }
        }
        Map<Tenant, Cost> costliest = new HashMap<>();
        totals.forEach((source, nanos) -> costliest.merge(
                source.tenant(), new Cost(source, nanos), (first, other) -> other.nanos > first.nanos ? other : first));
        return costliest;
    }
}
