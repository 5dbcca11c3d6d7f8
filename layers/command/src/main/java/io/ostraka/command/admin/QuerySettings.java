package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.QUERY_REJECTED_BY_SETTINGS;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.QueryRules;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Permit;
import io.ostraka.core.operation.RequestShape;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.operation.VisibleFields;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Index hints and rejections by query shape.
 *
 * <pre>
 * { setQuerySettings: { find | distinct | aggregate: …, $db } | hash, settings: { indexHints?, reject?, rejectFrom?, acceptFrom?, queryFramework?, comment? } }
 *   →  { queryShapeHash, settings, representativeQuery? }
 * { removeQuerySettings: query | hash }  →  { }
 * { aggregate: 1, pipeline: [ { $querySettings: { showDebugQueryShape? } } ], cursor: {} }
 * </pre>
 *
 * @param stored the documents as they were set, whose hashes may be those of an earlier release
 * @param byHash the {@code $querySettings} documents by shape hash
 */
public record QuerySettings(List<BsonDocument> stored, Map<String, BsonDocument> byHash) {
    public static final QuerySettings EMPTY = new QuerySettings(List.of(), Map.of());

    /** The size limit of all settings, which share one document. */
    private static final int BYTES_MAX = 8 << 20;

    /** The setting that rejects a shape only for one user and application. It is stored as a list. */
    public static final String REJECT_FROM = "rejectFrom";

    /** The field that limits an entry of {@link #REJECT_FROM} to one tenant. */
    public static final String TENANT = "tenant";

    private static final String VISIBLE_FIELDS = "visibleFields";

    /** Removes an entry from {@link #REJECT_FROM}. */
    public static final String ACCEPT_FROM = "acceptFrom";

    private static final Set<String> FRAMEWORKS = Set.of("classic", "sbe");

    public QuerySettings {
        byHash = new LinkedHashMap<>(byHash);
    }

    /** A requested change. Without settings, it removes those of the shape. */
    public record Wanted(String hash, Optional<BsonDocument> query, Optional<BsonDocument> settings) {
        /** Parses {@code setQuerySettings}. */
        public static Wanted set(Fields fields) {
            BsonDocument settings = fields.requiredDocument("settings").toBson();
            check(settings);
            return of(fields, Optional.of(settings));
        }

        public static Wanted remove(Fields fields) {
            return of(fields, Optional.empty());
        }

        private static Wanted of(Fields fields, Optional<BsonDocument> settings) {
            BsonValue own = fields.own();
            if (own.isString() && own.asString().getValue().matches("\\p{XDigit}{64}")) {
                return new Wanted(own.asString().getValue().toUpperCase(Locale.ROOT), Optional.empty(), settings);
            }
            if (!own.isDocument() || !(own.asDocument().get("$db") instanceof BsonString database)) {
                throw BAD_VALUE.because(
                        "Query settings require a find, distinct or aggregate command with $db, or a queryShapeHash");
            }
            if (QueryRules.INTERNAL_DATABASES.contains(database.getValue())) {
                throw ErrorCode.location(
                        8584900, "query settings cannot be set for queries on %s", database.getValue());
            }
            BsonDocument query = own.asDocument();
            RawDocument request = RawDocument.of(query);
            if (!RequestShape.hasSettings(request)) {
                throw BAD_VALUE.because("query settings can only be set for find, distinct and aggregate");
            }
            return new Wanted(RequestShape.of(database.getValue(), request).hash(), Optional.of(query), settings);
        }

        private static void check(BsonDocument settings) {
            settings.forEach((name, value) -> {
                boolean good = switch (name) {
                    case "indexHints" -> hints(value).stream().allMatch(Wanted::isHint);
                    case "reject" -> value.isBoolean();
                    case REJECT_FROM, ACCEPT_FROM ->
                        value instanceof BsonDocument client
                                && client.entrySet().stream().allMatch(Wanted::isClientField);
                    case "queryFramework" ->
                        value.isString() && FRAMEWORKS.contains(value.asString().getValue());
                    case "comment" -> true;
                    default -> false;
                };
                if (!good) {
                    throw BAD_VALUE.because(
                            "'settings' accepts indexHints: [{ns: {db, coll}, allowedIndexes: […]}], reject: true or "
                                    + "false, rejectFrom and acceptFrom: {appName, user, tenant}, queryFramework: \"classic\" or \"sbe\", and comment; found %s: %s",
                            name, value);
                }
            });
        }

        private static boolean isClientField(Map.Entry<String, BsonValue> field) {
            return field.getKey().equals(TENANT)
                    ? Tenant.of("", RawCursor.of(field.getValue())).isPresent()
                    : Set.of("appName", "user").contains(field.getKey())
                            && field.getValue().isString();
        }

        private static boolean isHint(BsonValue hint) {
            return hint instanceof BsonDocument document
                    && document.get("ns") instanceof BsonDocument ns
                    && ns.get("db") instanceof BsonString
                    && ns.get("coll") instanceof BsonString
                    && document.get("allowedIndexes") instanceof BsonArray indexes
                    && indexes.stream().allMatch(index -> index.isString() || index.isDocument());
        }
    }

    private static BsonArray hints(BsonValue value) {
        return value instanceof BsonArray array ? array : new BsonArray(List.of(value));
    }

    /** Applies a change. Throws if it would leave empty settings, unless it lifts a rejection of one client. */
    public QuerySettings with(Wanted wanted) {
        List<BsonDocument> changed = new ArrayList<>(stored);
        changed.removeIf(row -> currentHash(row).equals(wanted.hash()));
        if (wanted.settings().isEmpty()) {
            return of(changed);
        }
        BsonDocument before = byHash.get(wanted.hash());
        BsonDocument settings = before == null
                ? new BsonDocument()
                : before.getDocument("settings").clone();
        wanted.settings().get().forEach((name, value) -> change(settings, name, value));
        if (settings.isEmpty() && wanted.settings().get().containsKey(ACCEPT_FROM)) {
            return of(changed);
        }
        if (BsonBoolean.FALSE.equals(settings.get("reject"))) {
            settings.remove("reject");
        }
        if (settings.containsKey("indexHints")) {
            settings.put("indexHints", hints(settings.get("indexHints")));
        }
        if (settings.isEmpty()) {
            throw ErrorCode.location(7746604, "Query settings cannot be empty; use removeQuerySettings to remove them");
        }
        BsonDocument shown =
                new BsonDocument("queryShapeHash", new BsonString(wanted.hash())).append("settings", settings);
        wanted.query()
                .map(BsonValue.class::cast)
                .or(() -> Optional.ofNullable(before).map(each -> each.get("representativeQuery")))
                .ifPresent(query -> shown.append("representativeQuery", query));
        changed.add(shown);
        QuerySettings all = of(changed);
        if (new RawBuilder().put("all", all.toStored()).size() > BYTES_MAX) {
            throw BAD_VALUE.because("Query settings exceed the limit of %d MB; remove some first", BYTES_MAX >> 20);
        }
        return all;
    }

    private static void change(BsonDocument settings, String name, BsonValue value) {
        if (!name.equals(REJECT_FROM) && !name.equals(ACCEPT_FROM)) {
            settings.put(name, value);
            return;
        }
        BsonString none = new BsonString("");
        BsonDocument client = client(
                value.asDocument().getString("appName", none).getValue(),
                value.asDocument().getString("user", none).getValue(),
                Optional.ofNullable(value.asDocument().get(TENANT)));
        BsonArray rejected = settings.getArray(REJECT_FROM, new BsonArray());
        rejected.removeIf(entry -> ValueOrder.equal(entry, client));
        if (name.equals(REJECT_FROM)) {
            rejected.add(client);
        }
        if (rejected.isEmpty()) {
            settings.remove(REJECT_FROM);
        } else {
            settings.put(REJECT_FROM, rejected);
        }
    }

    /** Identifies a client for {@link #REJECT_FROM}. A name is empty if the client has none. */
    public static BsonDocument client(String appName, String user, Optional<BsonValue> tenant) {
        BsonDocument client = new BsonDocument("appName", new BsonString(appName)).append("user", new BsonString(user));
        tenant.ifPresent(value -> client.append(TENANT, value));
        return client;
    }

    private static boolean rejects(BsonDocument settings, Client client, Optional<Tenant> tenant) {
        return BsonBoolean.TRUE.equals(settings.get("reject"))
                || matchingEntry(settings, client, tenant).isPresent();
    }

    private static Optional<BsonDocument> matchingEntry(BsonDocument settings, Client client, Optional<Tenant> tenant) {
        String application = client.appName().orElse("");
        BsonDocument anyTenant = client(application, client.userName(), Optional.empty());
        BsonDocument ownTenant = client(application, client.userName(), tenant.map(Tenant::value));
        for (BsonValue entry : settings.getArray(REJECT_FROM, new BsonArray())) {
            if (entry.equals(anyTenant) || ValueOrder.equal(entry, ownTenant)) {
                return Optional.of(entry.asDocument());
            }
        }
        return Optional.empty();
    }

    /** Returns the rejections that are in force. */
    public List<Rejection> rejections() {
        List<Rejection> all = new ArrayList<>();
        byHash.forEach((hash, row) -> {
            BsonDocument settings = row.getDocument("settings");
            if (BsonBoolean.TRUE.equals(settings.get("reject"))) {
                all.add(new Rejection(hash, Optional.empty()));
            }
            for (BsonValue entry : settings.getArray(REJECT_FROM, new BsonArray())) {
                all.add(new Rejection(hash, Optional.of(entry.asDocument())));
            }
        });
        return all;
    }

    /** Returns the rejection that applies to a client's query, if any. */
    public Optional<Rejection> rejectionOf(String hash, Client client, Optional<Tenant> tenant) {
        BsonDocument row = byHash.get(hash);
        if (row == null) {
            return Optional.empty();
        }
        BsonDocument settings = row.getDocument("settings");
        return BsonBoolean.TRUE.equals(settings.get("reject"))
                ? Optional.of(new Rejection(hash, Optional.empty()))
                : matchingEntry(settings, client, tenant).map(entry -> new Rejection(hash, Optional.of(entry)));
    }

    /** Returns the shape of a hash's representative query, if it has one. */
    public Optional<RequestShape> representativeShape(String hash) {
        return Optional.ofNullable(byHash.get(hash)).flatMap(QuerySettings::shape);
    }

    /** Returns the command that lifts one of the {@link #rejections}, and keeps the shape's other settings. */
    public BsonDocument lifting(Rejection rejection) {
        if (rejection.client().isPresent()) {
            return command(rejection.hash(), ACCEPT_FROM, rejection.client().get());
        }
        return byHash.get(rejection.hash()).getDocument("settings").size() == 1
                ? new BsonDocument("removeQuerySettings", new BsonString(rejection.hash()))
                : command(rejection.hash(), "reject", BsonBoolean.FALSE);
    }

    /** Returns the command that changes one setting of a shape. */
    public static BsonDocument command(String hash, String setting, BsonValue value) {
        return new BsonDocument("setQuerySettings", new BsonString(hash))
                .append("settings", new BsonDocument(setting, value));
    }

    /** Stored as an array, because top-level field names cannot start with a dollar sign. */
    BsonArray toStored() {
        return new BsonArray(stored);
    }

    /** Hashes each representative query again, because earlier releases kept more constants in a shape. */
    static QuerySettings of(List<? extends BsonValue> stored) {
        List<BsonDocument> rows = stored.stream().map(BsonValue::asDocument).toList();
        Map<String, BsonDocument> byHash = new LinkedHashMap<>();
        for (BsonDocument row : rows) {
            String hash = currentHash(row);
            byHash.merge(hash, row.clone().append("queryShapeHash", new BsonString(hash)), QuerySettings::merge);
        }
        return new QuerySettings(rows, byHash);
    }

    private static String currentHash(BsonDocument row) {
        return shape(row)
                .map(RequestShape::hash)
                .orElseGet(() -> row.getString("queryShapeHash").getValue());
    }

    private static Optional<RequestShape> shape(BsonDocument row) {
        return Optional.ofNullable(row.getDocument("representativeQuery", null))
                .map(query -> RequestShape.of(query.getString("$db").getValue(), RawDocument.of(query)));
    }

    /** Combines two former shapes that are now one. The later settings win, but no rejection is lost. */
    private static BsonDocument merge(BsonDocument earlier, BsonDocument later) {
        BsonDocument settings = earlier.getDocument("settings");
        later.getDocument("settings").forEach((name, value) -> {
            List<BsonValue> values = name.equals(REJECT_FROM) ? value.asArray() : List.of(value);
            values.forEach(each -> change(settings, name, each));
        });
        earlier.putAll(later.append("settings", settings));
        return earlier;
    }

    /** The documents of {@code $querySettings}. */
    public List<RawDocument> rows(BsonValue options) {
        if (!(options instanceof BsonDocument document)
                || !Set.of("showDebugQueryShape").containsAll(document.keySet())) {
            throw ErrorCode.IDL_UNKNOWN_FIELD.because(
                    "$querySettings takes {showDebugQueryShape: true or false}, not %s", options);
        }
        boolean debug = new Fields("$querySettings", "admin", RawDocument.of(document), Map.of())
                .bool("showDebugQueryShape", false);
        return byHash.values().stream()
                .map(row -> RawDocument.of(debug ? withShape(row) : row))
                .toList();
    }

    private static BsonDocument withShape(BsonDocument row) {
        BsonDocument shown = row.clone();
        shape(row).ifPresent(shape -> shown.append("debugQueryShape", shape.document()));
        return shown;
    }

    /** Returns the request with its settings added, or empty if it has none. */
    Optional<RawDocument> apply(String database, RawDocument request, Client client, Optional<Tenant> tenant) {
        if (byHash.isEmpty() || QueryRules.INTERNAL_DATABASES.contains(database)) {
            return Optional.empty();
        }
        if ("explain".equals(request.firstName()) && request.find("explain").isDocument()) {
            RawDocument inner = request.find("explain").document().compact();
            return settings(database, inner).map(settings -> {
                RawBuilder whole = new RawBuilder(request.size() + 256);
                RawCursor field = request.cursor();
                while (field.next()) {
                    if (field.nameEquals("explain")) {
                        whole.put("explain", carrying(inner, settings));
                    } else {
                        whole.element(field);
                    }
                }
                return whole.build();
            });
        }
        return settings(database, request).map(settings -> {
            if (rejects(settings, client, tenant)) {
                throw QUERY_REJECTED_BY_SETTINGS.because("Query rejected by admin query settings");
            }
            return carrying(request, settings);
        });
    }

    private Optional<BsonDocument> settings(String database, RawDocument command) {
        return Optional.of(command)
                .filter(RequestShape::hasSettings)
                .map(query -> byHash.get(RequestShape.of(database, query).hash()))
                .map(row -> row.getDocument("settings"));
    }

    private static RawDocument carrying(RawDocument command, BsonDocument settings) {
        // A client sees these settings in explain, and must not learn the names of others.
        BsonDocument shown = settings.clone();
        shown.remove(REJECT_FROM);
        return new RawBuilder(command.size() + 256)
                .elements(command)
                .put(QueryRules.FIELD, shown)
                .build();
    }

    /** Returns the settings in a request or in the command it explains. */
    public static Optional<BsonDocument> carriedBy(RawDocument request) {
        RawCursor own = request.find(QueryRules.FIELD);
        if (own == null
                && "explain".equals(request.firstName())
                && request.find("explain").isDocument()) {
            own = request.find("explain").document().find(QueryRules.FIELD);
        }
        return Optional.ofNullable(own)
                .filter(RawCursor::isDocument)
                .map(each -> each.document().toBson());
    }

    /** Returns the settings that a router sends to shards: those of the request, and the fields that its views show. */
    public static Optional<BsonDocument> forShards(RawDocument request, Permit permit) {
        BsonDocument visible = new BsonDocument();
        permit.visibleFields().forEach((collection, fields) -> visible.put(collection.toString(), fields.toBson()));
        return visible.isEmpty()
                ? carriedBy(request)
                : Optional.of(carriedBy(request)
                        .map(BsonDocument::clone)
                        .orElseGet(BsonDocument::new)
                        .append(VISIBLE_FIELDS, visible));
    }

    /** Reads the visible fields that {@link #forShards} added. */
    public static Map<Namespace, VisibleFields> visibleFields(BsonDocument settings) {
        Map<Namespace, VisibleFields> all = new LinkedHashMap<>();
        settings.getDocument(VISIBLE_FIELDS, new BsonDocument())
                .forEach((name, fields) -> all.put(Namespace.parse(name), VisibleFields.parse(fields.asDocument())));
        return all;
    }

    /** The indexes that a request's settings allow, by collection. */
    public static Map<String, BsonArray> indexes(BsonDocument settings) {
        Map<String, BsonArray> allowed = new LinkedHashMap<>();
        if (settings.containsKey("indexHints")) {
            for (BsonValue hint : hints(settings.get("indexHints"))) {
                BsonDocument ns = hint.asDocument().getDocument("ns");
                allowed.put(
                        ns.getString("db").getValue() + "."
                                + ns.getString("coll").getValue(),
                        hint.asDocument().getArray("allowedIndexes"));
            }
        }
        return allowed;
    }
}
