package io.ostraka.security.access;

import io.ostraka.core.bson.RawDocument;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Keeps {@code explain} from counting the documents that a view hides from its reader. */
@NullMarked
public final class ViewExplain {
    private ViewExplain() {}

    /** Returns only the plan if the command reaches, through a view, a collection that the user may not read. */
    public static RawDocument run(RawDocument request, RequestPermit permit, UnaryOperator<RawDocument> explain) {
        BsonString planOnly = new BsonString("queryPlanner");
        if (planOnly.equals(request.get("verbosity"))
                || (request.get("$db") instanceof BsonString database && permit.mayRead(database.getValue()))) {
            return explain.apply(request);
        }
        // Only execution knows which names are views, and a join resolves its own only when it runs.
        RawDocument plan = explain.apply(RawDocument.of(request.toBson().append("verbosity", planOnly)));
        if (permit.reachedHiddenSource()) {
            return withoutLookup(plan);
        }
        RawDocument statistics = explain.apply(request);
        return permit.reachedHiddenSource() ? withoutLookup(plan) : statistics;
    }

    /** A router chooses shards by reading a global index, so those shards would tell whether a value exists. */
    private static RawDocument withoutLookup(RawDocument reply) {
        if (reply.find("globalIndexLookup") == null) {
            return reply;
        }
        BsonDocument plan = reply.toBson();
        plan.keySet().removeAll(Set.of("mergeShardId", "mergeType", "shards", "splitPipeline"));
        plan.getDocument("globalIndexLookup").keySet().retainAll(Set.of("indexName"));
        return RawDocument.of(plan);
    }
}
