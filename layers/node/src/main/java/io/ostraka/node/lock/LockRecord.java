package io.ostraka.node.lock;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonBinary;

/**
 * The locks of a prepared transaction as a document, so that the next leader takes them again before it serves.
 *
 * <pre>{ collections: [ { name, exclusively }, … ], held: [ { c: ident, id, keys: [ shard key, … ] } | { i: index ident, key }, … ] }</pre>
 */
public final class LockRecord {
    private LockRecord() {}

    /** Encodes a transaction's locks. An internal transaction also holds the session of its retryable write. */
    public static RawDocument of(LockSet locks) {
        RawBuilder builder = new RawBuilder(64 * locks.held().size() + 128).openArray("collections");
        int at = 0;
        for (LockSet.Shared each : locks.shared()) {
            builder.openDocument(Integer.toString(at++))
                    .put("name", each.name())
                    .put("exclusively", each.exclusively())
                    .close();
        }
        builder.close().openArray("held");
        at = 0;
        for (Resource each : locks.held()) {
            put(builder.openDocument(Integer.toString(at++)), each, locks);
            builder.close();
        }
        return builder.close().build();
    }

    private static void put(RawBuilder builder, Resource resource, LockSet locks) {
        switch (resource) {
            case Resource.Document(var collection, var id) -> {
                builder.put("c", collection)
                        .put("id", new BsonBinary(id.toByteArray()))
                        .openArray("keys");
                int at = 0;
                for (byte[] key : locks.shardKeysOf(resource)) {
                    builder.put(Integer.toString(at++), new BsonBinary(key));
                }
                builder.close();
            }
            case Resource.Key(var index, var key, var _) ->
                builder.put("i", index).put("key", new BsonBinary(key));
            case Resource.Session(var lsid) -> builder.put("session", lsid);
        }
    }

    /** The same locks in the tables of another leadership, where nobody else has any of them yet. */
    public static LockSet take(LockTables tables, RawDocument told) {
        LockSet locks = tables.begin();
        RawCursor collections = told.find("collections").document().cursor();
        while (collections.next()) {
            RawDocument each = collections.document();
            locks.retake(
                    each.find("name").string(),
                    each.find("exclusively").value().asBoolean().getValue());
        }
        RawCursor held = told.find("held").document().cursor();
        while (held.next()) {
            take(locks, held.document());
        }
        locks.keep();
        return locks;
    }

    private static void take(LockSet locks, RawDocument told) {
        RawCursor session = told.find("session");
        if (session != null) {
            locks.retake(new Resource.Session(session.document().compact()), List.of());
            return;
        }
        RawCursor index = told.find("i");
        if (index != null) {
            locks.retake(new Resource.Key(index.int32(), binary(told.find("key"))), List.of());
            return;
        }
        List<byte[]> shardKeys = new ArrayList<>();
        RawCursor keys = told.find("keys").document().cursor();
        while (keys.next()) {
            shardKeys.add(binary(keys));
        }
        locks.retake(new Resource.Document(told.find("c").int32(), RecordId.of(binary(told.find("id")))), shardKeys);
    }

    private static byte[] binary(RawCursor field) {
        return field.value().asBinary().getData();
    }
}
