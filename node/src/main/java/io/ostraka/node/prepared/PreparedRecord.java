package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;

/**
 * What is stored of a transaction from its preparation to its decision, in {@code config.preparedTransactions}. Immutable.
 *
 * <pre>{ _id: { lsid, txnNumber }, highestIdent: int, locks: parts, changes: parts, written: { ns: uuid, … }, prepareTime: timestamp }</pre>
 *
 * @param lsid the session
 * @param highestIdent no collection or index that it makes has a greater one
 * @param lockParts how many documents of {@code config.preparedParts} hold its locks
 * @param changeParts how many hold its changes
 * @param written the collections it may have changed
 * @param time the cluster time of its preparation; becomes known when that is applied
 */
public record PreparedRecord(
        RawDocument lsid,
        long number,
        int highestIdent,
        int lockParts,
        int changeParts,
        Map<Namespace, UUID> written,
        BsonTimestamp time) {
    public PreparedRecord {
        written = Map.copyOf(written);
    }

    /** Names one transaction, here and among those decided. */
    public static BsonDocument id(RawDocument lsid, long number) {
        return new BsonDocument("lsid", lsid.toBson()).append("txnNumber", new BsonInt64(number));
    }

    public BsonDocument id() {
        return id(lsid, number);
    }

    /** The time is the last field: that is where the Applier puts it. */
    public RawDocument toRaw() {
        RawBuilder builder = new RawBuilder(256)
                .put("_id", id())
                .put("highestIdent", highestIdent)
                .put("locks", lockParts)
                .put("changes", changeParts)
                .openDocument("written");
        written.forEach((namespace, uuid) -> builder.put(namespace.toString(), new BsonBinary(uuid)));
        return builder.close().put("prepareTime", time).build();
    }

    static PreparedRecord of(RawDocument raw) {
        RawDocument id = raw.find("_id").document();
        Map<Namespace, UUID> written = new LinkedHashMap<>();
        RawCursor each = raw.find("written").document().cursor();
        while (each.next()) {
            written.put(Namespace.parse(each.name()), each.value().asBinary().asUuid());
        }
        return new PreparedRecord(
                id.find("lsid").document().compact(),
                id.find("txnNumber").int64(),
                raw.find("highestIdent").int32(),
                raw.find("locks").int32(),
                raw.find("changes").int32(),
                written,
                raw.find("prepareTime").value().asTimestamp());
    }
}
