package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.wire.message.ClusterProtocol;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code queryShapeHash} of a request, computed on first use. A router rewrites queries, so a shard takes the hash that the
 * router sends. Thread-safe.
 */
@NullMarked
final class ShapeHash implements Supplier<Optional<String>> {
    private final String database;
    private final RawDocument request;
    private final boolean fromCluster;
    private volatile @Nullable String hash;

    ShapeHash(String database, RawDocument request, boolean fromCluster) {
        this.database = database;
        this.request = request;
        this.fromCluster = fromCluster;
    }

    @Override
    public Optional<String> get() {
        String known = hash;
        if (known == null) {
            known = fromCluster ? forwarded() : computed();
            hash = known;
        }
        return known.isEmpty() ? Optional.empty() : Optional.of(known);
    }

    private String forwarded() {
        RawCursor envelope = request.find("$ostraka");
        RawCursor sent = envelope == null ? null : envelope.document().find(ClusterProtocol.SHAPE_HASH);
        return sent == null ? "" : sent.string();
    }

    private String computed() {
        return QueryRules.INTERNAL_DATABASES.contains(database) || isFindById()
                ? ""
                : CommandShape.of(database, request).map(CommandShape::hash).orElse("");
    }

    /** As in MongoDB, such a find has no hash. It is too cheap to pay for one on each router. */
    private boolean isFindById() {
        RawCursor filter = request.find("filter");
        if (filter == null || !filter.isDocument()) {
            return false;
        }
        RawCursor condition = filter.document().cursor();
        return condition.next()
                && condition.nameEquals("_id")
                && !condition.isDocument()
                && condition.type() != BsonType.REGULAR_EXPRESSION
                && !condition.next();
    }
}
