package io.ostraka.command.admin;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.message.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.bson.BsonArray;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Divides a retryable write into the commits that MongoDB would make, which {@code onPrimaryTransactionalWrite} counts. */
@NullMarked
final class WriteStatements {

    private static final Map<String, String> FIELDS =
            Map.of("insert", "documents", "update", "updates", "delete", "deletes", "bulkWrite", "ops");
    private static final int INSERT_GROUP_DOCUMENTS = 500;
    private static final int INSERT_GROUP_BYTES = 256 << 10;

    private final Message message;
    private final String field;
    private final List<RawDocument> statements;

    WriteStatements(Message message) {
        this.message = message;
        field = FIELDS.getOrDefault(String.valueOf(message.body().firstName()), "");
        statements = new ArrayList<>(message.sequences().getOrDefault(field, List.of()));
        RawCursor inline = message.body().find(field);
        if (inline != null && inline.isArray()) {
            for (RawCursor each = inline.document().cursor(); each.next(); ) {
                if (!each.isDocument()) {
                    statements.clear(); // The command rejects the whole request.
                    break;
                }
                statements.add(each.document());
            }
        }
    }

    /** Returns the index of each commit's first statement. Only consecutive inserts share a commit. */
    List<Integer> commitStarts() {
        List<Integer> starts = new ArrayList<>(List.of(0));
        int bytes = 0;
        for (int i = 1; i < statements.size(); i++) {
            bytes += statements.get(i - 1).size();
            if (!isInsert(i - 1)
                    || !isInsert(i)
                    || bytes >= INSERT_GROUP_BYTES
                    || i - starts.getLast() == INSERT_GROUP_DOCUMENTS) {
                starts.add(i);
                bytes = 0;
            }
        }
        return starts;
    }

    private boolean isInsert(int index) {
        return field.equals("documents")
                || "insert".equals(statements.get(index).firstName());
    }

    /** Returns the request with only its first statements. */
    Message first(int count) {
        RawBuilder body = new RawBuilder();
        for (RawCursor each = message.body().cursor(); each.next(); ) {
            if (each.nameEquals("stmtIds") && each.value() instanceof BsonArray ids) {
                body.put("stmtIds", new BsonArray(ids.stream().limit(count).toList()));
            } else if (!each.nameEquals(field)) {
                body.element(each);
            }
        }
        Map<String, List<RawDocument>> sequences = new HashMap<>(message.sequences());
        sequences.put(field, statements.subList(0, count));
        return new Message(message.requestId(), 0, message.flags(), body.build(), sequences);
    }

    /** Returns a test of whether the statement at an index ran for the first time. */
    IntPredicate executedBy(RawDocument reply) {
        if (reply.find("code") != null || reply.find("retriedStmtId") != null) {
            return _ -> false;
        }
        Set<BsonValue> retried =
                reply.get("retriedStmtIds") instanceof BsonArray listed ? Set.copyOf(listed) : Set.of();
        List<BsonValue> ids = message.body().get("stmtIds") instanceof BsonArray given ? given : List.of();
        int firstId = message.body().get("stmtId") instanceof BsonInt32 id ? id.getValue() : 0;
        return index -> !retried.contains(index < ids.size() ? ids.get(index) : new BsonInt32(firstId + index));
    }
}
