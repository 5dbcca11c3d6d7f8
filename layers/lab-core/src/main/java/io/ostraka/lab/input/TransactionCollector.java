package io.ostraka.lab.input;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.TransactionShape;
import io.ostraka.query.filter.FilterBounds;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Groups logged statements into transactions, and finds the values that all statements of one have in common. */
@NullMarked
final class TransactionCollector {
    private static final int MAX_OPEN = 2_000;
    private static final int MAX_SHAPES = 2_000;
    private static final int MAX_COLLECTIONS = 32;

    private record Key(String database, TransactionShape shape) {}

    private static final class OpenTransaction {
        private final String database;
        private final Set<String> collections = new TreeSet<>();
        private final Set<String> insertsOrDeletes = new TreeSet<>();
        private final Map<BsonValue, Map<String, Set<String>>> shared = new TreeMap<>(ValueOrder.ORDER);
        private boolean hasValues;

        OpenTransaction(String database) {
            this.database = database;
        }

        void add(String collection, Map<FieldPath, BsonValue> values) {
            Map<BsonValue, Set<String>> fields = new TreeMap<>(ValueOrder.ORDER);
            values.forEach((path, value) -> {
                if (!value.isBoolean() && !value.isNull()) {
                    fields.computeIfAbsent(value, _ -> new TreeSet<>()).add(path.text());
                }
            });
            if (!hasValues) {
                fields.keySet().forEach(value -> shared.put(value, new TreeMap<>()));
            }
            hasValues = true;
            shared.entrySet().removeIf(entry -> {
                Set<String> here = fields.getOrDefault(entry.getKey(), Set.of());
                Set<String> common = entry.getValue().computeIfAbsent(collection, _ -> new TreeSet<>(here));
                common.retainAll(here);
                return common.isEmpty();
            });
        }

        TransactionShape shape() {
            return new TransactionShape(
                    collections, hasValues ? new LinkedHashSet<>(shared.values()) : Set.of(Map.of()), insertsOrDeletes);
        }
    }

    private final SequencedMap<List<BsonValue>, OpenTransaction> open = new LinkedHashMap<>();
    private final Map<Key, Long> counts = new LinkedHashMap<>();

    void add(LogReader.Statement statement) {
        BsonDocument command = statement.command();
        if (!command.containsKey("autocommit") || !command.isDocument("lsid") || !command.isNumber("txnNumber")) {
            return;
        }
        // MongoDB runs a write without the shard key as a transaction in an internal session.
        if (command.getDocument("lsid").containsKey("txnUUID")) {
            return;
        }
        OpenTransaction transaction = open.computeIfAbsent(
                List.of(command.getDocument("lsid"), command.getNumber("txnNumber")),
                _ -> new OpenTransaction(statement.database()));
        if (transaction.collections.size() < MAX_COLLECTIONS) {
            transaction.collections.add(statement.collection());
            if (statement.isInsert() || statement.name().equals("delete")) {
                transaction.insertsOrDeletes.add(statement.collection());
            }
            valuesOf(statement).forEach(values -> transaction.add(statement.collection(), values));
        }
        if (open.size() > MAX_OPEN) {
            count(open.pollFirstEntry().getValue());
        }
    }

    private static List<Map<FieldPath, BsonValue>> valuesOf(LogReader.Statement statement) {
        if (statement.truncated()) {
            return List.of();
        }
        if (statement.isInsert()) {
            return statement.documents().stream()
                    .map(document -> DocumentSampler.scalars(document.asDocument()))
                    .toList();
        }
        BsonDocument equalities = new BsonDocument();
        QueryParser.parse(statement.name(), statement.body(), statement.command())
                .ifPresent(query -> FilterBounds.equalities(query.filter())
                        .forEach((path, value) -> equalities.put(path.text(), value)));
        return List.of(DocumentSampler.scalars(equalities));
    }

    private void count(OpenTransaction transaction) {
        Key key = new Key(transaction.database, transaction.shape());
        if (counts.size() < MAX_SHAPES || counts.containsKey(key)) {
            counts.merge(key, 1L, Long::sum);
        }
    }

    /** Ends all transactions, and returns those that started in a database. */
    Map<TransactionShape, Long> shapes(String database) {
        open.values().forEach(this::count);
        open.clear();
        Map<TransactionShape, Long> shapes = new LinkedHashMap<>();
        counts.forEach((key, count) -> {
            if (key.database.isEmpty() || key.database.equals(database)) {
                shapes.merge(key.shape, count, Long::sum);
            }
        });
        return shapes;
    }
}
