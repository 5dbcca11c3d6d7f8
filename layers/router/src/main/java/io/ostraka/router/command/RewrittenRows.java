package io.ostraka.router.command;

import io.ostraka.command.request.write.UpdateRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.update.Updater;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.write.StatementParser;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * What an update would make of rows that the config servers keep: worked out here, so that whole rows are checked, whatever
 * operators, paths or pipelines it is written with. The collections it is for hold few rows.
 *
 * @param before changed rows as they are, by {@code _id}
 * @param after the same as they will be, and new ones
 * @param matched documents that the statements match
 */
record RewrittenRows(Map<BsonValue, BsonDocument> before, Map<BsonValue, BsonDocument> after, long matched) {
    /** Rows that change, whether or not they were there. */
    List<BsonDocument> rows() {
        return List.copyOf(after.values());
    }

    /** @throws io.ostraka.core.error.CommandException what the update itself would be refused with */
    static RewrittenRows of(UpdateRequest request, ClusterServices services, Operation operation) {
        List<RawDocument> rows = new ArrayList<>(services.ofConfig(request.collection(), operation).stream()
                .map(RawDocument::of)
                .toList());
        Map<BsonValue, BsonDocument> before = new LinkedHashMap<>();
        Map<BsonValue, BsonDocument> after = new LinkedHashMap<>();
        RunContext context = services.context(operation);
        StatementParser parser = new StatementParser(request.let(), context);
        BucketNames names = new BucketNames(services, operation);
        long matched = 0;
        for (UpdateRequest.Statement statement : request.statements()) {
            Collation collation = Collation.of(statement.collation());
            RawDocument filter = names.translate(statement.filter());
            Updater updater = parser.updater(
                    filter, StatementParser.UpdateSpec.of(statement), collation, services.ids()::documentId);
            DocumentTest test = FilterCompiler.compile(parser.filter(filter), context.with(collation));
            // With a sort any of them may be the one.
            boolean all = statement.multi() || statement.sort().isPresent();
            int found = 0;
            for (int i = 0; i < rows.size() && (all || found == 0); i++) {
                RawDocument row = rows.get(i);
                if (!test.test(row)) {
                    continue;
                }
                found++;
                Optional<RawDocument> changed = updater.apply(row);
                if (changed.isPresent()) {
                    rows.set(i, changed.get());
                    before.putIfAbsent(row.get("_id"), row.toBson());
                    after.put(row.get("_id"), changed.get().toBson());
                }
            }
            if (found == 0 && statement.upsert()) {
                RawDocument made = updater.upsert();
                rows.add(made);
                after.put(made.get("_id"), made.toBson());
            }
            matched += found;
        }
        return new RewrittenRows(before, after, matched);
    }
}
