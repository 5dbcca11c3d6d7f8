package io.ostraka.sharding.config.zones;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Tenant;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonNumber;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/** Finds the key ranges that hold one tenant's documents in the collections of its database. */
@NullMarked
final class TenantRanges {
    /** The most combinations that the key fields before the tenant field may have in a collection. */
    static final int MAX_PREFIXES = 64;

    record Bounds(BsonDocument min, BsonDocument max) {}

    /** The ranges of a collection that is not colocated, or that leads its group. */
    record Found(CollectionRow collection, List<Bounds> ranges) {}

    private final ConfigServices services;
    private final Tenant tenant;
    private final String field;
    private final List<BsonDocument> assigned;
    private final Operation operation;

    /** The reason for which each collection cannot move, by its name. */
    private final Map<String, String> unsuitable = new TreeMap<>();

    /** The values that precede the tenant, by the names of their fields. They also apply where it has no documents yet. */
    private final Map<List<String>, Set<List<BsonValue>>> prefixes = new HashMap<>();

    /** @param assigned the tenant's present documents in {@code config.tags} */
    TenantRanges(
            ConfigServices services, Tenant tenant, String field, List<BsonDocument> assigned, Operation operation) {
        this.assigned = assigned;
        this.services = services;
        this.tenant = tenant;
        this.field = field;
        this.operation = operation;
    }

    /** Throws IllegalOperation, and names every collection that cannot move and is not skipped. */
    List<Found> find(Set<String> skipped, List<BsonDocument> givenPrefixes) {
        Map<String, CollectionRow> sharded = new TreeMap<>();
        services.catalog().collections(Optional.of(tenant.database())).stream()
                .filter(row -> !row.isUnsplittable() && !GlobalIndex.holdsEntries(row.namespace()))
                .forEach(row -> sharded.put(name(row), row));
        Set<String> all = allCollections(services, tenant.database(), operation);
        for (String name : skipped) {
            if (!all.remove(name)) {
                throw ErrorCode.NAMESPACE_NOT_FOUND.because(
                        "skip names '%s', which is no collection of '%s'", name, tenant.database());
            }
        }
        Map<String, Integer> positions = new TreeMap<>();
        for (String name : all) {
            Optional.ofNullable(sharded.get(name))
                    .ifPresentOrElse(
                            row -> position(row).ifPresent(position -> positions.put(name, position)),
                            () -> unsuitable.put(name, "it is not sharded"));
        }
        givenPrefixes.forEach(this::addGiven);
        Map<Namespace, Found> found = new LinkedHashMap<>();
        positions.forEach((name, position) -> {
            CollectionRow row = Objects.requireNonNull(sharded.get(name));
            List<String> before = row.key().fields().subList(0, position);
            Set<List<BsonValue>> values = prefixes.getOrDefault(before, Set.of());
            if (values.isEmpty()) {
                unsuitable.put(
                        name,
                        "neither prefixes nor a document of the tenant shows its value of "
                                + String.join(", ", before));
            }
            CollectionRow leader = group(row).map(ColocationGroup::leader).orElse(row);
            List<Bounds> ranges = found.computeIfAbsent(leader.namespace(), _ -> new Found(leader, new ArrayList<>()))
                    .ranges();
            values.stream()
                    .map(prefix -> bounds(leader.key(), prefix, tenant.value()))
                    .filter(range -> !ranges.contains(range))
                    .forEach(ranges::add);
            addAssigned(leader, position, ranges);
        });
        if (!unsuitable.isEmpty()) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot move the tenant, because these collections do not keep it in a few ranges: %s. Shard them by a key that starts with '%s', or list them in skip to leave their documents where they are.",
                    unsuitable.entrySet().stream()
                            .map(each -> each.getKey() + " (" + each.getValue() + ")")
                            .collect(Collectors.joining("; ")),
                    field);
        }
        return List.copyOf(found.values());
    }

    /** Keeps the ranges whose prefix is hashed and has no document, because their bounds do not show its value. */
    private void addAssigned(CollectionRow leader, int position, List<Bounds> ranges) {
        ShardKey key = leader.key();
        for (BsonDocument min : assignedBounds(leader.namespace(), key)) {
            Bounds range = bounds(key, Collections.nCopies(position, BsonNull.VALUE), tenant.value());
            for (String name : key.fields().subList(0, position)) {
                range.min().put(name, min.get(name));
                range.max().put(name, min.get(name));
            }
            if (ranges.stream().noneMatch(other -> ValueOrder.equal(other.min(), range.min()))) {
                ranges.add(range);
            }
        }
    }

    private void addGiven(BsonDocument prefix) {
        Set<List<BsonValue>> values = prefixes.get(List.copyOf(prefix.keySet()));
        if (values == null || prefix.values().stream().anyMatch(BsonValue::isArray)) {
            throw ErrorCode.BAD_VALUE.because(
                    "Each document in prefixes must have one value for each field that precedes '%s' in a shard key of '%s', but one has the fields %s",
                    field, tenant.database(), prefix.keySet());
        }
        values.add(List.copyOf(prefix.values()));
    }

    /** Returns the tenant's ranges in a collection under a new key, or empty if that key does not keep it in a few. */
    Optional<List<Bounds>> under(Namespace namespace, ShardKey key) {
        int position = key.fields().indexOf(field);
        if (position < 0 || !readPrefixes(namespace, key, position)) {
            return Optional.empty();
        }
        return Optional.of(prefixes.getOrDefault(key.fields().subList(0, position), Set.of()).stream()
                .map(prefix -> bounds(key, prefix, tenant.value()))
                .distinct()
                .toList());
    }

    private static String name(CollectionRow row) {
        return row.namespace().collection();
    }

    /** Returns the names of a database's collections, sharded or not. */
    static Set<String> allCollections(ConfigServices services, String database, Operation operation) {
        Document list =
                new Document("listCollections", 1).append("nameOnly", true).append("$db", database);
        Set<String> names =
                new TreeSet<>(collectionNames(read(services, primary(services, database), list, operation.deadline())));
        services.catalog().collections(Optional.of(database)).stream()
                .filter(row -> !row.namespace().isSystem())
                .forEach(row -> names.add(name(row)));
        return names;
    }

    private static ShardId primary(ConfigServices services, String database) {
        return services.catalog()
                .database(database)
                .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_FOUND.because("Database '%s' does not exist", database))
                .primary();
    }

    /** Returns the names of the users' collections in a reply of {@code listCollections}. */
    static List<String> collectionNames(List<BsonDocument> listed) {
        return listed.stream()
                .filter(each -> !each.getString("type").getValue().equals("view"))
                .map(each -> each.getString("name").getValue())
                .filter(name -> !name.startsWith("system."))
                .toList();
    }

    private Optional<ColocationGroup> group(CollectionRow row) {
        return ColocationGroup.of(services.catalog(), row.namespace());
    }

    /** Returns the tenant's position in the key, and records the values before it. Empty if the collection is unsuitable. */
    private OptionalInt position(CollectionRow row) {
        Optional<ColocationGroup> group = group(row);
        int own = row.key().fields().indexOf(field);
        // Colocated collections can name the same value differently, as a collection of tenants does with _id.
        int position = group.stream()
                .flatMap(found -> found.members().stream()
                        .map(member -> member.key().fields().indexOf(field))
                        .filter(index -> own < 0 && index >= 0 && index < found.fields()))
                .findFirst()
                .orElse(own);
        if (position < 0) {
            unsuitable.put(name(row), "its shard key " + row.key() + " lacks the tenant field");
        } else if (group.filter(found -> position >= found.fields()).isPresent()) {
            unsuitable.put(name(row), "it is colocated by fewer fields than reach the tenant field");
        } else if (!readPrefixes(row.namespace(), row.key(), position)) {
            unsuitable.put(
                    name(row),
                    "the fields before the tenant field in " + row.key() + " have more than " + MAX_PREFIXES
                            + " values");
        }
        return unsuitable.containsKey(name(row)) ? OptionalInt.empty() : OptionalInt.of(position);
    }

    /** Returns false if there are too many. */
    private boolean readPrefixes(Namespace namespace, ShardKey key, int position) {
        List<String> before = key.fields().subList(0, position);
        Set<List<BsonValue>> ofTenant = prefixes.computeIfAbsent(
                before, _ -> new TreeSet<>(Comparator.comparing(BsonArray::new, ValueOrder.ORDER)));
        if (before.isEmpty()) {
            ofTenant.add(List.of());
            return true;
        }
        // Other tenants' documents predict the number of ranges, but must not block a tenant that has its own already.
        if (before.contains("_id")
                || (assignedBounds(namespace, key).isEmpty()
                        && distinct(namespace, key, before, new Document()).size() > MAX_PREFIXES)) {
            return false;
        }
        Set<List<BsonValue>> inUse =
                distinct(namespace, key, before, new Document(key.fields().get(position), tenant.value()));
        if (inUse.size() > MAX_PREFIXES) {
            return false;
        }
        ofTenant.addAll(inUse);
        assigned.forEach(row -> assignedPrefix(row, before).ifPresent(ofTenant::add));
        return true;
    }

    /** Returns the lower bounds of the tenant's present ranges for a collection, or none if it has another shard key. */
    private List<BsonDocument> assignedBounds(Namespace namespace, ShardKey key) {
        if (services.catalog()
                .collection(namespace)
                .filter(row -> row.key().equals(key))
                .isEmpty()) {
            return List.of();
        }
        BsonString leader = new BsonString(
                ColocationGroup.leaderOf(services.catalog(), namespace).toString());
        return assigned.stream()
                .filter(row -> leader.equals(row.get("ns")))
                .map(row -> row.getDocument("min"))
                .toList();
    }

    /** Returns the values of these fields in a range that the tenant has already. A hashed field does not show its value. */
    private Optional<List<BsonValue>> assignedPrefix(BsonDocument row, List<String> fields) {
        BsonDocument min = row.getDocument("min");
        return services.catalog()
                .collection(Namespace.parse(row.getString("ns").getValue()))
                .map(CollectionRow::key)
                .filter(key -> key.fields().indexOf(field) == fields.size()
                        && key.fields().subList(0, fields.size()).equals(fields)
                        && IntStream.range(0, fields.size()).noneMatch(key::isHashed))
                .map(_ -> fields.stream().map(min::get).toList());
    }

    /** Returns the expressions for the values that a shard key takes from these fields. */
    static List<Document> keyValues(ShardKey key, List<String> fields) {
        return fields.stream()
                .map(name -> new Document(
                        "$ifNull",
                        List.of(
                                "$" + name,
                                new Document("$literal", key.defaults().get(name, BsonNull.VALUE)))))
                .toList();
    }

    private Set<List<BsonValue>> distinct(Namespace namespace, ShardKey key, List<String> fields, Document filter) {
        List<Document> values = keyValues(key, fields);
        Document aggregate = new Document("aggregate", namespace.collection())
                .append(
                        "pipeline",
                        List.of(
                                new Document("$match", filter),
                                new Document("$group", new Document("_id", values)),
                                new Document("$limit", MAX_PREFIXES + 1)))
                .append("collation", new Document("locale", "simple"));
        return services
                .catalog()
                .table(namespace)
                .map(RoutingTable::shards)
                .orElseGet(() -> Set.of(primary(services, tenant.database())))
                .stream()
                .flatMap(shard -> read(shard, aggregate).stream())
                .map(group -> List.copyOf(group.getArray("_id")))
                .collect(Collectors.toSet());
    }

    private List<BsonDocument> read(ShardId shard, Document command) {
        return read(services, shard, command.append("$db", tenant.database()), operation.deadline());
    }

    /** Runs a command that returns a cursor, and returns its first batch. */
    static List<BsonDocument> read(ConfigServices services, ShardId shard, Document command, Deadline deadline) {
        BsonDocument request = command.append("cursor", new Document("batchSize", Integer.MAX_VALUE))
                .toBsonDocument();
        return services.shards().call(shard, request, deadline).getDocument("cursor").getArray("firstBatch").stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    static Bounds bounds(ShardKey key, List<BsonValue> prefix, BsonValue tenant) {
        BsonDocument min = key.bounds().min();
        for (int i = 0; i <= prefix.size(); i++) {
            BsonValue value = i < prefix.size() ? prefix.get(i) : tenant;
            min.put(key.fields().get(i), key.boundValue(i, value));
        }
        String name = key.fields().get(prefix.size());
        BsonValue value = key.boundValue(prefix.size(), tenant);
        BsonValue next = key.isHashed(prefix.size()) && value.asInt64().getValue() < Long.MAX_VALUE
                ? new BsonInt64(value.asInt64().getValue() + 1)
                : successor(value);
        return new Bounds(min, min.clone().append(name, next));
    }

    /** Returns the next larger value that could be a tenant. A bound that ends in MaxKey would divide a colocated value. */
    static BsonValue successor(BsonValue value) {
        return switch (value) {
            case BsonString text -> new BsonString(text.getValue() + '\0');
            case BsonObjectId id ->
                new BsonObjectId(new ObjectId(increment(id.getValue().toByteArray())));
            case BsonBinary binary -> new BsonBinary(binary.getType(), increment(binary.getData()));
            case BsonInt64 large
            when Math.abs(large.doubleValue()) >= 0x1p52 && large.getValue() < Long.MAX_VALUE ->
                new BsonInt64(large.getValue() + 1);
            case BsonNumber number
            when Double.isFinite(number.doubleValue())
                    && (!number.isDecimal128() || ValueOrder.equal(number, new BsonDouble(number.doubleValue()))) ->
                new BsonDouble(Math.nextUp(number.doubleValue()));
            default -> throw noSuccessor();
        };
    }

    private static byte[] increment(byte[] bytes) {
        byte[] next = bytes.clone();
        for (int i = next.length - 1; i >= 0; i--) {
            if (++next[i] != 0) {
                return next;
            }
        }
        throw noSuccessor();
    }

    private static CommandException noSuccessor() {
        return ErrorCode.BAD_VALUE.because(
                "No range can end after this tenant's value. Assign its ranges with updateZoneKeyRange.");
    }
}
