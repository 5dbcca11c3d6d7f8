package io.ostraka.lab.input;

import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.TransactionShape;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Infers from the samples which fields link the collections of a transaction, where a log omits inserted documents. */
@NullMarked
public final class TransactionFields {
    private static final Pattern ID_NAME = Pattern.compile(".+(Id|ID|[_.]id)");
    private static final Pattern ID_TEXT = Pattern.compile("(?=.*\\d)[\\w-]{24,}");
    private static final int MAX_FIELDS = 200;

    /** A field and those of its sampled values that cannot be equal by chance. */
    private record Field(String collection, String name, Set<BsonValue> identifiers) {
        boolean matches(Field other) {
            return refersTo(other)
                    || other.refersTo(this)
                    || (name.equals(other.name) && ID_NAME.matcher(name).matches())
                    || !Collections.disjoint(identifiers, other.identifiers);
        }

        /** Recognizes names such as {@code orderId} for the {@code _id} of {@code orders}. */
        private boolean refersTo(Field other) {
            return other.name.equals("_id") && stem(name, "id").equals(stem(other.collection, "s"));
        }

        private static String stem(String name, String suffix) {
            return name.toLowerCase(Locale.ROOT).replaceAll("[_.]|" + suffix + "$", "");
        }
    }

    private TransactionFields() {}

    /** Returns pairs of fields in the form of {@link TransactionShape#sharedValues}, those of frequent transactions first. */
    public static List<Map<String, Set<String>>> infer(DatabaseSample input) {
        Map<TransactionShape, Long> transactions = input.workload().transactions();
        long total = transactions.values().stream().mapToLong(count -> count).sum();
        return transactions.entrySet().stream()
                .filter(entry -> entry.getKey().omitsValues() && TransactionShape.isFrequent(entry.getValue(), total))
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .flatMap(entry -> pairs(entry.getKey(), input).stream())
                .distinct()
                .toList();
    }

    private static List<Map<String, Set<String>>> pairs(TransactionShape shape, DatabaseSample input) {
        List<Field> fields = input.collections().stream()
                .filter(data -> shape.collections()
                        .contains(data.collection().namespace().collection()))
                .flatMap(data -> fieldsOf(data.collection().namespace().collection(), data.sample()).stream())
                .filter(field -> shape.mayShare(field.collection, field.name))
                .toList();
        List<Map<String, Set<String>>> pairs = new ArrayList<>();
        for (Field one : fields) {
            for (Field other : fields) {
                if (one.collection.compareTo(other.collection) < 0 && one.matches(other)) {
                    pairs.add(Map.of(one.collection, Set.of(one.name), other.collection, Set.of(other.name)));
                }
            }
        }
        return pairs;
    }

    private static List<Field> fieldsOf(String collection, Sample sample) {
        Map<String, Field> fields = new TreeMap<>();
        sample.documents()
                .forEach(document -> DocumentSampler.scalars(document.fields().toBson())
                        .forEach((path, value) -> {
                            if (fields.size() < MAX_FIELDS || fields.containsKey(path.text())) {
                                Field field = fields.computeIfAbsent(
                                        path.text(), name -> new Field(collection, name, new HashSet<>()));
                                if (isIdentifier(value)) {
                                    field.identifiers.add(value);
                                }
                            }
                        }));
        return List.copyOf(fields.values());
    }

    private static boolean isIdentifier(BsonValue value) {
        return value.isObjectId()
                || (value.isBinary() && value.asBinary().getData().length == 16)
                || (value instanceof BsonString text
                        && ID_TEXT.matcher(text.getValue()).matches());
    }
}
