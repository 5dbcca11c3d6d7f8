package io.ostraka.router.command;

import io.ostraka.command.admin.CurrentOperations;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.router.gather.OtherRouters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Lists and kills the joins and pipeline writes of all routers, which users expect among the shards' operations. */
@NullMarked
final class RouterOperations {
    private static final RawDocument LIST = RawDocument.of(
            BsonDocument.parse("{aggregate: 1, pipeline: [{$currentOp: {allUsers: true, localOps: true}}, {$match: {"
                    + CurrentOperations.ON_ROUTER + ": true}}], cursor: {batchSize: 100000}}"));

    private final String self;
    private final CurrentOperations current;
    private final Operations local;
    private final OtherRouters others;

    RouterOperations(String self, CurrentOperations current, Operations local, OtherRouters others) {
        this.self = self;
        this.current = current;
        this.local = local;
        this.others = others;
    }

    /** Returns the operations by the address of their router. A router that does not reply is omitted. */
    Map<String, List<RawDocument>> list(Operation operation) {
        Map<String, List<RawDocument>> all = new TreeMap<>();
        all.put(
                self,
                current.documents(false, false).stream()
                        .filter(row -> row.find(CurrentOperations.ON_ROUTER) != null)
                        .toList());
        others.askRunning(self, LIST, operation).forEach((router, reply) -> {
            List<RawDocument> rows = new ArrayList<>();
            RawDocument batch =
                    reply.find("cursor").document().find("firstBatch").document();
            for (RawCursor row = batch.cursor(); row.next(); ) {
                rows.add(row.document());
            }
            all.put(router, rows);
        });
        return all;
    }

    /** Kills an operation, or returns false if no router has the address. */
    boolean kill(String router, int id, Operation operation) {
        if (router.equals(self)) {
            var _ = local.kill(id);
            return true;
        }
        return others.runOn(
                router, new RawBuilder().put("killOp", 1).put("op", id).build(), operation);
    }
}
