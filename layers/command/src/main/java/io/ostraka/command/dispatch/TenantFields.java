package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.Namespace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The tenant field of each database that has one. */
@NullMarked
public record TenantFields(Map<String, String> byDatabase) {
    public static final TenantFields NONE = new TenantFields(Map.of());

    private static final int MAX_DATABASES = 10_000;
    private static final int MAX_FIELD_LENGTH = 200;
    private static final Pattern PATH = Pattern.compile("[^$.\\x00][^.\\x00]*+(?:\\.[^$.\\x00][^.\\x00]*+)*+");

    /** A {@code configureTenants} request. Without a field, it ends the tracking. */
    public record Change(String database, Optional<String> field) {
        public static Change parse(Fields fields) {
            String database = fields.ownString();
            Namespace.checkDatabase(database);
            if (QueryRules.INTERNAL_DATABASES.contains(database)) {
                throw ErrorCode.INVALID_NAMESPACE.because("The internal database '%s' cannot have tenants", database);
            }
            Optional<String> field = fields.string("field");
            if (field.isEmpty() == fields.bool("enabled", true)) {
                throw ErrorCode.INVALID_OPTIONS.because(
                        "configureTenants needs either field: \"NAME\", or enabled: false to stop tracking tenants");
            }
            if (field.filter(name -> name.length() > MAX_FIELD_LENGTH
                            || !PATH.matcher(name).matches())
                    .isPresent()) {
                throw ErrorCode.BAD_VALUE.because(
                        "The tenant field must be a field name or a dotted path of at most %d characters, without a leading $",
                        MAX_FIELD_LENGTH);
            }
            return new Change(database, field);
        }
    }

    public TenantFields with(Change change) {
        Map<String, String> changed = new HashMap<>(byDatabase);
        changed.compute(change.database(), (_, _) -> change.field().orElse(null));
        if (changed.size() > MAX_DATABASES) {
            throw ErrorCode.BAD_VALUE.because("At most %d databases can have tenants", MAX_DATABASES);
        }
        return new TenantFields(Map.copyOf(changed));
    }

    /** Throws IllegalOperation if the database has no tenant field. */
    public String require(String database) {
        return Optional.ofNullable(byDatabase.get(database))
                .orElseThrow(() -> ErrorCode.ILLEGAL_OPERATION.because(
                        "Database '%s' has no tenants. Name its tenant field with configureTenants first.", database));
    }

    public BsonArray toStored() {
        BsonArray stored = new BsonArray();
        new TreeMap<>(byDatabase)
                .forEach((database, field) -> stored.add(
                        new BsonDocument("db", new BsonString(database)).append("field", new BsonString(field))));
        return stored;
    }

    public static TenantFields of(BsonArray stored) {
        return new TenantFields(stored.stream()
                .map(BsonValue::asDocument)
                .collect(Collectors.toUnmodifiableMap(
                        row -> row.getString("db").getValue(),
                        row -> row.getString("field").getValue())));
    }

    /** Returns the tenant that every filter or document of a query or write names. The request may be invalid. */
    public Optional<Tenant> tenantOf(String command, Fields fields) {
        if (byDatabase.isEmpty()) {
            return Optional.empty();
        }
        String database = fields.database();
        return switch (command) {
            case "find" -> in(database, child(fields.body(), "filter"));
            case "count", "distinct", "findAndModify", "mapReduce" -> in(database, child(fields.body(), "query"));
            case "aggregate" -> in(database, child(fields.firstDocument("pipeline"), "$match"));
            case "insert" -> common(fields.peekDocuments("documents"), document -> in(database, document));
            case "update" -> common(fields.peekDocuments("updates"), update -> in(database, child(update, "q")));
            case "delete" -> common(fields.peekDocuments("deletes"), delete -> in(database, child(delete, "q")));
            case "bulkWrite" -> {
                List<RawDocument> namespaces = fields.peekDocuments("nsInfo");
                yield common(fields.peekDocuments("ops"), write -> inBulk(write, namespaces));
            }
            default -> Optional.empty();
        };
    }

    /** Returns the tenant of a stored document. */
    public Optional<Tenant> tenantOfDocument(String database, RawDocument document) {
        String field = byDatabase.get(database);
        RawCursor value = field == null ? null : find(document, field);
        return value == null ? Optional.empty() : Tenant.of(database, value);
    }

    private Optional<Tenant> inBulk(RawDocument write, List<RawDocument> namespaces) {
        RawCursor target = write.cursor();
        int index =
                target.next() && target.isNumber() ? target.value().asNumber().intValue() : -1;
        return index >= 0 && index < namespaces.size() && namespaces.get(index).get("ns") instanceof BsonString name
                ? in(
                        name.getValue().split("\\.", 2)[0],
                        child(write, target.nameEquals("insert") ? "document" : "filter"))
                : Optional.empty();
    }

    private static Optional<Tenant> common(List<RawDocument> parts, Function<RawDocument, Optional<Tenant>> tenantOf) {
        Optional<Tenant> first = parts.isEmpty() ? Optional.empty() : tenantOf.apply(parts.getFirst());
        for (int i = 1; i < parts.size() && first.isPresent(); i++) {
            if (!tenantOf.apply(parts.get(i)).equals(first)) {
                return Optional.empty();
            }
        }
        return first;
    }

    /** Reads a document, or a filter that requires one value of the field. */
    private Optional<Tenant> in(String database, RawDocument document) {
        String field = byDatabase.get(database);
        if (field == null) {
            return Optional.empty();
        }
        RawCursor condition = find(document, field);
        RawCursor value = condition != null && condition.isDocument() ? onlyValue(condition.document()) : condition;
        if (value != null) {
            return Tenant.of(database, value);
        }
        RawCursor conjunction = document.find("$and");
        if (conjunction != null && conjunction.isArray()) {
            for (RawCursor part = conjunction.document().cursor(); part.next(); ) {
                Optional<Tenant> named = part.isDocument() ? in(database, part.document()) : Optional.empty();
                if (named.isPresent()) {
                    return named;
                }
            }
        }
        return Optional.empty();
    }

    private static @Nullable RawCursor find(RawDocument document, String path) {
        RawCursor direct = document.find(path);
        int dot = path.indexOf('.');
        return direct != null || dot < 0
                ? direct
                : find(child(document, path.substring(0, dot)), path.substring(dot + 1));
    }

    private static @Nullable RawCursor onlyValue(RawDocument operators) {
        RawCursor list = operators.find("$in");
        return list != null && list.isArray() && list.document().count() == 1
                ? list.document().find("0")
                : operators.find("$eq");
    }

    private static RawDocument child(RawDocument document, String name) {
        RawCursor child = document.find(name);
        return child != null && child.isDocument() ? child.document() : RawDocument.EMPTY;
    }
}
