package io.ostraka.router.monitor;

import io.ostraka.command.admin.QuerySettings;
import io.ostraka.command.admin.Rejection;
import io.ostraka.command.admin.RejectionCounts;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.router.gather.RulesOfCluster;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Lists the query settings that reject a shape, with the counts of all routers and the commands that lift them. */
@NullMarked
final class ActiveRejections {
    /** The internal command that returns one router's counts. */
    static final String COMMAND = "_rejectionCounts";

    private static final int MAX_LISTED = 1_000;

    private ActiveRejections() {}

    static Command<?> command(RulesOfCluster rules) {
        return CommandSpec.internal(COMMAND, CommandRequirements.Kind.STATELESS, Fields::own)
                .handle((_, _) -> new BsonDocument(
                        "rejections",
                        new BsonArray(rules.rejected().toBson().stream()
                                .sorted(Comparator.comparingLong(row -> -Replies.number(row, "count")))
                                .limit(MAX_LISTED)
                                .toList())));
    }

    /** Returns the rejections that have stopped the most queries first. */
    static List<Document> list(ClusterProbe probe, RulesOfCluster rules, Collection<String> routers) {
        QuerySettings settings = rules.querySettings();
        List<Rejection> active = settings.rejections();
        if (active.isEmpty()) {
            return List.of();
        }
        Map<Rejection, Long> counts = new HashMap<>();
        Map<String, BsonDocument> shapes = new HashMap<>();
        for (Optional<BsonDocument> reply :
                probe.parallel(routers, router -> probe.call(router, "admin", new Document(COMMAND, 1)))) {
            for (BsonDocument row : Replies.list(reply.orElseGet(BsonDocument::new), "rejections")) {
                Rejection rejection = RejectionCounts.rejectionOf(row);
                counts.merge(rejection, Replies.number(row, "count"), Long::sum);
                shapes.put(rejection.hash(), Replies.section(row, "shape"));
            }
        }
        List<Rejection> listed = active.stream()
                .sorted(Comparator.comparingLong(rejection -> -counts.getOrDefault(rejection, 0L)))
                .limit(MAX_LISTED)
                .toList();
        List<Document> rows = new ArrayList<>();
        for (Rejection rejection : listed) {
            Document row = new Document("queryShapeHash", rejection.hash());
            // A setting by hash does not say what the shape is, so that is known only after a rejected query.
            Optional.ofNullable(shapes.get(rejection.hash()))
                    .or(() -> settings.representativeShape(rejection.hash()).map(RejectionCounts::describe))
                    .ifPresent(row::putAll);
            rejection.client().ifPresent(client -> row.append("client", describe(client)));
            rows.add(row.append("count", counts.getOrDefault(rejection, 0L))
                    .append("revert", Replies.adminCommand(new Document(settings.lifting(rejection)))));
        }
        return List.copyOf(rows);
    }

    private static Document describe(BsonDocument client) {
        Document described = new Document(client);
        BsonValue tenant = client.get(QuerySettings.TENANT);
        return tenant == null
                ? described
                : described.append("label", Replies.label(new BsonDocument(QuerySettings.TENANT, tenant)));
    }
}
