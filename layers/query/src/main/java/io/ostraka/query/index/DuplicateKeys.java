package io.ostraka.query.index;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.collation.Collation;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Builds MongoDB's DuplicateKey error. */
@NullMarked
public final class DuplicateKeys {
    /** The heap that one byte of a key of small subdocuments takes once it is decoded. */
    private static final long DECODED_KEY_FACTOR = 48;

    private DuplicateKeys() {}

    public static CommandException error(Namespace namespace, IndexDefinition index, KeyString key) {
        BsonDocument pattern = index.keyPattern().toBson();
        Collation rules = index.collation();
        var _ = Decoding.announce(Math.min(DECODED_KEY_FACTOR * key.bytes().length, MemoryPool.HEAP.capacity()));
        List<BsonValue> values = key.decode(index.descending());
        BsonDocument value = new BsonDocument();
        StringJoiner text = new StringJoiner(", ", "{ ", " }");
        int at = 0;
        for (IndexField indexed : index.fields()) {
            String field = indexed.path().text();
            value.append(field, values.get(at));
            text.add(field + ": " + (rules.isSimple() ? shown(values.get(at)) : folded(values.get(at))));
            at++;
        }
        return ErrorCode.DUPLICATE_KEY
                .because(
                        "E11000 duplicate key error collection: %s index: %s%s dup key: %s",
                        namespace,
                        index.name(),
                        rules.isSimple() ? "" : " collation: " + RawDocument.of(rules.toDocument()),
                        text)
                .with(new BsonDocument("keyPattern", pattern).append("keyValue", value));
    }

    /** A collated index stores collation keys instead of strings. */
    private static String folded(BsonValue value) {
        return value.isString()
                ? "\"CollationKey(0x"
                        + HexFormat.of().formatHex(value.asString().getValue().getBytes(StandardCharsets.UTF_8))
                        + ")\""
                : shown(value);
    }

    private static String shown(BsonValue value) {
        return switch (value.getBsonType()) {
            case OBJECT_ID -> "ObjectId('" + value.asObjectId().getValue().toHexString() + "')";
            case INT32, INT64 -> Long.toString(value.asNumber().longValue());
            case DOUBLE -> Double.toString(value.asDouble().getValue());
            case NULL -> "null";
            default -> MessageJson.ofValue(value);
        };
    }
}
