package io.ostraka.command.admin;

import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Counts the queries that each rejection has stopped in one process, while it is in force. Thread-safe. */
@NullMarked
public final class RejectionCounts {
    private static final int MAX_TEXT_LENGTH = 300;

    private record Entry(BsonDocument shape, LongAdder count) {}

    private final Map<Rejection, Entry> entries = new ConcurrentHashMap<>();

    /** Counts a query that the settings have rejected. */
    public void add(QuerySettings settings, RequestShape shape, Client client, Optional<Tenant> tenant) {
        settings.rejectionOf(shape.hash(), client, tenant)
                .ifPresent(rejection -> entries.computeIfAbsent(
                                rejection, _ -> new Entry(describe(shape), new LongAdder()))
                        .count()
                        .increment());
    }

    /** Forgets the rejections that have been lifted. */
    public void retain(QuerySettings settings) {
        if (!entries.isEmpty()) {
            entries.keySet().retainAll(new HashSet<>(settings.rejections()));
        }
    }

    /** Returns the {@code ns}, {@code command} and {@code filter} of a shape. */
    public static BsonDocument describe(RequestShape shape) {
        return new BsonDocument("ns", new BsonString(shape.namespace()))
                .append("command", new BsonString(shape.command()))
                .append("filter", new BsonString(shape.text(MAX_TEXT_LENGTH)));
    }

    /** Returns a document for each rejection that has stopped a query, with its {@code shape} and {@code count}. */
    public List<BsonDocument> toBson() {
        List<BsonDocument> rows = new ArrayList<>();
        entries.forEach((rejection, entry) -> {
            BsonDocument row = new BsonDocument("hash", new BsonString(rejection.hash()))
                    .append("shape", entry.shape())
                    .append("count", new BsonInt64(entry.count().sum()));
            rejection.client().ifPresent(client -> row.append("client", client));
            rows.add(row);
        });
        return rows;
    }

    /** Returns the rejection of a document of {@link #toBson}. */
    public static Rejection rejectionOf(BsonDocument row) {
        return new Rejection(row.getString("hash").getValue(), Optional.ofNullable(row.getDocument("client", null)));
    }
}
