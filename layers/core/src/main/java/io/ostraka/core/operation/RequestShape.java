package io.ostraka.core.operation;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The query shape of a read or write: its command, namespace and query, with each constant replaced by its type; see decision 113.
 * Nothing is computed until it is needed. Query settings store the hash, so it must stay the same across releases. Thread-safe.
 */
@NullMarked
public final class RequestShape {
    /** The commands to which query settings apply, and the fields of their shapes. Other shapes have only a filter. */
    private static final Map<String, List<String>> FIELDS = Map.of(
            "find", List.of("filter", "sort", "projection", "skip", "limit", "collation", "let", "min", "max"),
            "distinct", List.of("key", "query", "collation"),
            "aggregate", List.of("pipeline", "collation", "let"));

    private static final List<String> FILTER_NAMES = List.of("filter", "query", "q");

    /** The length of {@link #text} that is computed only once for each shape. */
    public static final int SHORT_TEXT_LENGTH = KnownShape.MAX_TEXT_LENGTH;

    private static final int MAX_FILTER_TEXT = 10_000;

    private enum Reporting {
        NEVER,
        AS_MONGODB,
        ALWAYS
    }

    private final String database;
    private final RawDocument request;
    private final RawDocument statement;
    private final Reporting reporting;
    private final @Nullable String routedHash;
    private volatile @Nullable KnownShape known;

    private RequestShape(
            String database, RawDocument request, RawDocument statement, Reporting reporting, @Nullable String hash) {
        this.database = database;
        this.request = request;
        this.statement = statement;
        this.reporting = reporting;
        routedHash = hash;
    }

    public static RequestShape of(String database, RawDocument request) {
        return new RequestShape(database, request, request, Reporting.AS_MONGODB, null);
    }

    /** Returns a shape without a {@link #reportedHash}, whose filter is that of a statement of the request, or of the request itself. */
    public static RequestShape unreported(String database, RawDocument request, RawDocument statement) {
        return new RequestShape(database, request, statement, Reporting.NEVER, null);
    }

    /** Returns the shape of a query that a router has rewritten, with the hash of the client's query. */
    public static RequestShape routed(String database, RawDocument request, String hash) {
        return new RequestShape(database, request, request, Reporting.ALWAYS, hash);
    }

    /** Returns the shape of the statement of a request that has this filter. */
    public static RequestShape ofStatement(String database, RawDocument request, RawDocument filter) {
        return unreported(database, request, new RawBuilder().put("q", filter).build());
    }

    /** Whether query settings apply to a request. */
    public static boolean hasSettings(RawDocument request) {
        return FIELDS.containsKey(String.valueOf(request.firstName()));
    }

    boolean hasSettings() {
        return hasSettings(request);
    }

    public String command() {
        return String.valueOf(request.firstName());
    }

    /** Returns the namespace that the request names, or its database if it names no collection. */
    public String namespace() {
        RawCursor target = request.cursor();
        return target.next() && target.type() == BsonType.STRING ? database + "." + target.string() : database;
    }

    /** Returns the value of {@code debugQueryShape}. */
    public BsonDocument document() {
        return known().document();
    }

    private KnownShape known() {
        KnownShape found = known;
        if (found == null) {
            found = KnownShape.of(key());
            known = found;
        }
        return found;
    }

    private RawDocument key() {
        RawBuilder key = new RawBuilder().put("db", database);
        RawCursor target = request.cursor();
        if (target.next() && !target.isDocument() && !target.isArray()) {
            key.element(target);
        } else {
            key.put(command(), RawDocument.EMPTY);
        }
        ShapeMask mask = new ShapeMask(key);
        for (String field : FIELDS.getOrDefault(command(), FILTER_NAMES)) {
            RawCursor value = statement.find(field);
            if (value != null && !(value.isDocument() && value.document().isEmpty())) {
                mask.part(field, value);
            }
        }
        return key.buildShortLived();
    }

    /** Returns the filter or pipeline for display, followed by the other parts except {@code skip} and {@code limit}. */
    public String text(int maxLength) {
        return request.startsWith("insert") ? "" : known().text(maxLength);
    }

    /** Returns the shape of a filter for display, such as <code>{a: {$gt: ?}}</code>. */
    public static String filterText(BsonDocument filter) {
        RawBuilder masked = new RawBuilder();
        new ShapeMask(masked).part("filter", RawCursor.of(filter));
        return ShapeText.of(new BsonDocument("filter", KnownShape.decode(masked.buildValue())), MAX_FILTER_TEXT);
    }

    /** Returns 64 hexadecimal digits. */
    public String hash() {
        return routedHash != null ? routedHash : known().hash();
    }

    /** Returns the {@code queryShapeHash} of {@code $currentOp} and the slow log, which a router also sends to the shards. */
    public Optional<String> reportedHash() {
        boolean reported = reporting == Reporting.ALWAYS
                || (reporting == Reporting.AS_MONGODB && !isFindById() && hasSettings(request));
        return reported ? Optional.of(hash()) : Optional.empty();
    }

    /** As in MongoDB, such a find reports no hash. It is too cheap to pay for one on each router. */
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
