package io.ostraka.sharding.shard;

import io.ostraka.core.operation.Client;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.transport.HostAddresses;
import java.util.LinkedHashMap;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * The clients that most recently used a shard member's data directly, by address and application name. The number of entries and
 * the length of their texts are limited, so it holds less than 300 KB. Thread-safe.
 */
@NullMarked
final class DirectClients {
    static final int MAX_CLIENTS = 100;
    static final int MAX_NAME_LENGTH = 128;
    private static final int MAX_NAMESPACE_LENGTH = 255;

    private record Key(String address, String appName) {}

    private static final class Counts {
        private long reads;
        private long writes;
        private long rejected;
        private long lastSeenMillis;
        private String lastNamespace = "";
        private boolean exempt;
    }

    private final Clock clock;
    private final LinkedHashMap<Key, Counts> clients = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private long evicted;

    DirectClients(Clock clock) {
        this.clock = clock;
    }

    /** Counts a request, whether or not it will be rejected. */
    synchronized void requested(Client client, String namespace, boolean writes, boolean exempt) {
        Counts counts = counts(client, namespace);
        counts.exempt = exempt;
        if (writes) {
            counts.writes++;
        } else {
            counts.reads++;
        }
    }

    synchronized void rejected(Client client, String namespace) {
        counts(client, namespace).rejected++;
    }

    private Counts counts(Client client, String namespace) {
        // The port differs for each connection.
        String address = HostAddresses.host(client.remote());
        Key key = new Key(
                truncate(address, MAX_NAME_LENGTH), truncate(client.appName().orElse(""), MAX_NAME_LENGTH));
        Counts counts = clients.computeIfAbsent(key, _ -> new Counts());
        if (clients.size() > MAX_CLIENTS) {
            var _ = clients.pollFirstEntry();
            evicted++;
        }
        counts.lastSeenMillis = clock.wallMillis();
        counts.lastNamespace = truncate(namespace, MAX_NAMESPACE_LENGTH);
        return counts;
    }

    private static String truncate(String text, int length) {
        if (text.length() <= length) {
            return text;
        }
        return text.substring(0, Character.isHighSurrogate(text.charAt(length - 1)) ? length - 1 : length);
    }

    /** Returns {@code {clients, evictedClients}}, the most recent client first. */
    synchronized BsonDocument toBson() {
        BsonArray rows = new BsonArray();
        clients.reversed()
                .forEach((key, counts) -> rows.add(new BsonDocument("address", new BsonString(key.address()))
                        .append("appName", new BsonString(key.appName()))
                        .append("reads", new BsonInt64(counts.reads))
                        .append("writes", new BsonInt64(counts.writes))
                        .append("rejected", new BsonInt64(counts.rejected))
                        .append("lastSeen", new BsonDateTime(counts.lastSeenMillis))
                        .append("lastNamespace", new BsonString(counts.lastNamespace))
                        .append("exempt", BsonBoolean.valueOf(counts.exempt))));
        return new BsonDocument("clients", rows).append("evictedClients", new BsonInt64(evicted));
    }
}
