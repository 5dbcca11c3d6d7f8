package io.ostraka.router.monitor;

import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.dispatch.TenantUsage;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.operation.Tenant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Implements {@code tenantStats}: the tenants that use the most time, operations and space. */
@NullMarked
final class TenantStats {
    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_LIMIT = 1000;

    /** The documents that are sampled in one database, and the limits for each of its collections. */
    private static final int SAMPLE = 20_000;

    private static final int MIN_SAMPLE = 100;
    private static final int MAX_SAMPLE = 5_000;

    /** The sizes that are kept between two collections. */
    private static final int MAX_SIZES = 20_000;

    record Request(Optional<String> database, int limit) {
        static Request parse(Fields fields) {
            long limit = fields.wholeNumber("limit", DEFAULT_LIMIT);
            if (limit < 1 || limit > MAX_LIMIT) {
                throw ErrorCode.BAD_VALUE.because("tenantStats: limit must be from 1 to %d, not %d", MAX_LIMIT, limit);
            }
            return new Request(
                    fields.own() instanceof BsonString name ? Optional.of(name.getValue()) : Optional.empty(),
                    (int) limit);
        }
    }

    private final ClusterProbe probe;
    private final LocalConnection asUser;
    private final Map<Tenant, Double> bytes = new HashMap<>();
    private final Set<String> sampledDatabases = new HashSet<>();
    private final List<String> missingCollections = new ArrayList<>();

    TenantStats(ClusterProbe probe, Dispatcher dispatcher) {
        this.probe = probe;
        asUser = new LocalConnection(dispatcher, probe.operation.client());
    }

    Document build(Request request, TenantFields configured, String self) {
        Map<String, String> fields = readable(request, configured);
        List<ClusterProcess> processes = fields.isEmpty() ? List.of() : ClusterProcess.all(probe, self);
        List<Optional<BsonDocument>> replies = probe.parallel(
                processes,
                each -> probe.call(
                        each.host(), "admin", new Document(TenantUsage.COMMAND, List.copyOf(fields.keySet()))));
        List<String> missingMembers = IntStream.range(0, processes.size())
                .filter(i -> replies.get(i).isEmpty())
                .mapToObj(i -> processes.get(i).host())
                .toList();
        TenantUsage.Report usage = replies.stream()
                .flatMap(Optional::stream)
                .map(TenantUsage.Report::parse)
                .reduce(TenantUsage.Report.EMPTY, TenantUsage.Report::plus);
        Map<Tenant, TenantShapes.Cost> costliest = costliestShapes(processes, fields.keySet());
        // A nested request needs its own thread, which carries its memory account.
        probe.operation.await(probe.services.threads().begin(() -> fields.forEach(this::measure)));

        Set<Tenant> listed = usage.largest(request.limit());
        listed.addAll(largestBySpace(request.limit()));
        List<Document> tenants = listed.stream()
                .sorted(Comparator.comparingLong(
                                (Tenant tenant) -> usage.of(tenant).nanos())
                        .thenComparingDouble(tenant -> bytes.getOrDefault(tenant, 0.0))
                        .reversed())
                .map(tenant -> describe(tenant, usage, !missingMembers.isEmpty(), costliest))
                .toList();
        return new Document("databases", new TenantFields(fields).toStored())
                .append("tenants", tenants)
                .append(
                        "totalMicros",
                        usage.amounts().values().stream()
                                        .mapToLong(TenantUsage.Amount::nanos)
                                        .sum()
                                / 1_000)
                .append("missingMembers", missingMembers)
                .append("missingCollections", missingCollections);
    }

    /** Shapes name the applications and users of others, so they need the privilege to list operations. */
    private Map<Tenant, TenantShapes.Cost> costliestShapes(List<ClusterProcess> processes, Set<String> databases) {
        if (!probe.operation.client().permit().mayListOperations()) {
            return Map.of();
        }
        List<ClusterProcess> routers =
                processes.stream().filter(each -> each.shard().isEmpty()).toList();
        Document request = new Document(TenantShapes.COMMAND, List.copyOf(databases));
        return TenantShapes.costliest(probe.parallel(
                routers, router -> probe.call(router.host(), "admin", request).orElseGet(BsonDocument::new)));
    }

    private Map<String, String> readable(Request request, TenantFields configured) {
        Permit permit = probe.operation.client().permit();
        if (request.database().isEmpty()) {
            Map<String, String> all = new TreeMap<>(configured.byDatabase());
            all.keySet().removeIf(database -> !permit.mayRead(database));
            return all;
        }
        String database = request.database().get();
        if (!permit.mayRead(database)) {
            throw ErrorCode.UNAUTHORIZED.because(
                    "not authorized to list the tenants of '%s', which needs find on that database", database);
        }
        return new TreeMap<>(Map.of(database, configured.require(database)));
    }

    private Document describe(
            Tenant tenant, TenantUsage.Report usage, boolean partial, Map<Tenant, TenantShapes.Cost> costliest) {
        List<String> estimated =
                new ArrayList<>(usage.estimated() || partial ? List.of("operations", "micros") : List.of());
        if (sampledDatabases.contains(tenant.database())) {
            estimated.add("bytes");
        }
        Document described = new Document("db", tenant.database())
                .append("tenant", tenant.value())
                .append("label", Replies.label(new BsonDocument("tenant", tenant.value())))
                .append("operations", usage.of(tenant).operations())
                .append("micros", usage.of(tenant).nanos() / 1_000)
                .append("bytes", Math.round(bytes.getOrDefault(tenant, 0.0)))
                .append("estimated", estimated);
        TenantShapes.Cost shape = costliest.get(tenant);
        return shape == null ? described : described.append("costliestShape", shape.describe());
    }

    private List<Tenant> largestBySpace(int count) {
        return bytes.entrySet().stream()
                .sorted(Map.Entry.<Tenant, Double>comparingByValue().reversed())
                .limit(count)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void measure(String database, String field) {
        List<String> collections = new ArrayList<>();
        attempt(
                database,
                database,
                () -> asUser.scan(
                        database, limited(new Document("listCollections", 1).append("nameOnly", true)), each -> {
                            if (!Replies.text(each, "type").equals("view")
                                    && !Replies.text(each, "name").startsWith("system.")) {
                                collections.add(Replies.text(each, "name"));
                            }
                            return true;
                        }));
        int sample = Math.clamp(SAMPLE / Math.max(1, collections.size()), MIN_SAMPLE, MAX_SAMPLE);
        for (String collection : collections) {
            attempt(database, database + "." + collection, () -> measure(database, collection, field, sample));
            if (bytes.size() > MAX_SIZES) {
                bytes.keySet().forEach(tenant -> sampledDatabases.add(tenant.database()));
                bytes.keySet().retainAll(new HashSet<>(largestBySpace(MAX_SIZES / 2)));
            }
        }
    }

    /** An unreachable shard must not hide the time of the tenants, which is needed most during an outage. */
    private void attempt(String database, String name, Runnable read) {
        try {
            read.run();
        } catch (CommandException failed) {
            probe.operation.checkAlive();
            missingCollections.add(name);
            sampledDatabases.add(database);
        }
    }

    private void measure(String database, String collection, String field, int sample) {
        long count = Replies.number(asUser.run(database, limited(new Document("count", collection))), "n");
        boolean sampled = count > sample;
        double scale = sampled ? (double) count / sample : 1;
        if (sampled) {
            sampledDatabases.add(database);
        }
        List<Document> pipeline = List.of(
                sampled ? new Document("$sample", new Document("size", sample)) : new Document("$limit", 2 * sample),
                new Document(
                        "$group",
                        new Document("_id", "$" + field)
                                .append("bytes", new Document("$sum", new Document("$bsonSize", "$$ROOT")))));
        Document aggregate = new Document("aggregate", collection)
                .append("pipeline", pipeline)
                .append("collation", new Document("locale", "simple"))
                .append("cursor", new Document());
        asUser.scan(database, limited(aggregate), group -> {
            Tenant.of(database, RawCursor.of(group.get("_id")))
                    .ifPresent(tenant -> bytes.merge(tenant, scale * Replies.number(group, "bytes"), Double::sum));
            return true;
        });
    }

    /** After a failure, the other reads get little time, because they probably need the same shard. */
    private Document limited(Document command) {
        return command.append("maxTimeMS", missingCollections.isEmpty() ? 5_000 : 500)
                .append("comment", Operation.ANALYSIS_COMMENT);
    }
}
