package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.placement.WriteScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonValue;

/**
 * Restricts a multi-document write to shard key ranges, so that a retry after a migration reaches each document once.
 * {@code $ostrakaWithin} holds alternating lower and upper KeyString bounds. {@code $ostrakaFormerly} holds {@code
 * {key, within}} for a key from before a resharding.
 */
public final class Within {
    public static final String FIELD = "$ostrakaWithin";
    public static final String FORMER = "$ostrakaFormerly";

    private Within() {}

    static Optional<WriteScope> parse(Fields fields) {
        Optional<KeyRanges> ranges = fields.has(FIELD) ? Optional.of(ranges(fields.array(FIELD))) : Optional.empty();
        Optional<WriteScope.Former> former = fields.document(FORMER)
                .map(RawDocument::toBson)
                .map(held -> new WriteScope.Former(
                        ShardKey.of(held.getDocument("key")),
                        ranges(held.getArray("within").getValues()),
                        held.getBoolean("withId", BsonBoolean.FALSE).getValue()));
        return ranges.isEmpty() && former.isEmpty() ? Optional.empty() : Optional.of(new WriteScope(ranges, former));
    }

    private static KeyRanges ranges(List<BsonValue> ends) {
        List<KeyRange> ranges = new ArrayList<>();
        for (int i = 0; i + 1 < ends.size(); i += 2) {
            if (!(ends.get(i) instanceof BsonBinary min) || !(ends.get(i + 1) instanceof BsonBinary max)) {
                throw FAILED_TO_PARSE.because("%s must contain pairs of binary values", FIELD);
            }
            ranges.add(new KeyRange(min.getData(), max.getData()));
        }
        return KeyRanges.of(ranges);
    }

    /** Adds the fields to a statement. */
    public static void add(RawBuilder statement, WriteScope scope) {
        scope.ranges().ifPresent(ranges -> put(statement, FIELD, ranges));
        scope.former().ifPresent(former -> {
            statement
                    .openDocument(FORMER)
                    .put("key", RawDocument.of(former.key().toBson()))
                    .put("withId", former.withId());
            put(statement, "within", former.ranges());
            statement.close();
        });
    }

    private static void put(RawBuilder statement, String name, KeyRanges ranges) {
        statement.openArray(name);
        int place = 0;
        for (KeyRange range : ranges.asList()) {
            statement.put(Integer.toString(place++), new BsonBinary(range.min()));
            statement.put(Integer.toString(place++), new BsonBinary(range.max()));
        }
        statement.close();
    }
}
