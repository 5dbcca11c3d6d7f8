package io.ostraka.lab.analysis;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Statistics of one scalar field, used to choose candidates and to find the insertion order. */
@NullMarked
final class FieldProfile {
    private static final int MAX_FIELDS = 1_000;
    private static final int MAX_DOCUMENTS = 5_000;
    private static final int MAX_KEY_BYTES = 64;
    private static final int MIN_GROUPS = 200;
    private static final Pattern TIME_NAME = Pattern.compile(
            "(.*[._@])?(?i:time|timestamp|ts|date|at|hour|day|week|month|year|bucket|epoch|created)|.*(At|Time|Timestamp|Date|Hour|Day|Week|Month|Bucket)");
    private static final Pattern BATCH_NAME =
            Pattern.compile("(?i)(.*[._])?(batch|run|build|job|import|snapshot)_?(id|no|num|number)?");

    private final String path;
    private final int documents;
    private final Map<Integer, Integer> countsByHash = new HashMap<>();
    private int present;
    private final Map<ValueKind, Integer> kinds = new EnumMap<>(ValueKind.class);
    private final BitSet uuidFirstBytes = new BitSet();
    private int fractions;
    private int strings;
    private long bytes;

    private FieldProfile(String path, int documents) {
        this.path = path;
        this.documents = documents;
    }

    /** Profiles the usable fields of a random part of the sample, by path. */
    static Map<String, FieldProfile> of(Sample sample) {
        List<SampledDocument> shuffled = new ArrayList<>(sample.documents());
        Collections.shuffle(shuffled, new SplittableRandom(1));
        int count = Math.min(MAX_DOCUMENTS, shuffled.size());
        Map<String, FieldProfile> fields = new TreeMap<>();
        shuffled.subList(0, count).forEach(document -> collect(document.fields(), "", fields, count));
        fields.keySet().removeIf(path -> KeyRules.unusableValue(path, sample).isPresent());
        return fields;
    }

    private static void collect(RawDocument document, String prefix, Map<String, FieldProfile> fields, int count) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            String name = field.name();
            String path = prefix + name;
            if (path.length() > SampledDocument.MAX_PATH_LENGTH
                    || name.isEmpty()
                    || (name.startsWith("$") && (prefix.isEmpty() || !FieldPath.isReferencePart(name)))
                    || name.contains(".")
                    || field.type() == BsonType.NULL) {
                continue;
            }
            if (field.isDocument()) {
                collect(field.document(), path + ".", fields, count);
            }
            if ((!field.isDocument() || path.equals("_id"))
                    && (fields.size() < MAX_FIELDS || fields.containsKey(path))) {
                fields.computeIfAbsent(path, _ -> new FieldProfile(path, count)).add(field);
            }
        }
    }

    private void add(RawCursor field) {
        BsonValue value = field.value();
        present++;
        bytes += field.valueSize();
        // The hash codes of consecutive binary values collide.
        CRC32C hash = new CRC32C();
        hash.update(new RawBuilder().element(field).build().toByteArray());
        countsByHash.merge((int) hash.getValue(), 1, Integer::sum);
        strings += value.isString() ? 1 : 0;
        kinds.merge(ValueKind.of(value), 1, Integer::sum);
        ValueKind.uuid(value).ifPresent(uuid -> uuidFirstBytes.set((int) (uuid.getMostSignificantBits() >>> 56)));
        fractions +=
                value.isDecimal128() || (value.isDouble() && value.asDouble().getValue() % 1 != 0) ? 1 : 0;
    }

    String path() {
        return path;
    }

    int distinct() {
        return countsByHash.size();
    }

    boolean isDate() {
        return is(ValueKind.DATE);
    }

    boolean is(ValueKind kind) {
        return share(kind) >= 0.95;
    }

    double share(ValueKind kind) {
        return (double) kinds.getOrDefault(kind, 0) / documents;
    }

    /** Returns whether the values or the name indicate a point in time. */
    boolean isTime() {
        return share(ValueKind.DATE) > 0.5
                || (share(ValueKind.UNKNOWN) > 0.5 && TIME_NAME.matcher(path).matches());
    }

    /** Returns whether the values could come from a clock or a counter. Few, often repeated values are categories. */
    boolean mayRise() {
        return distinct() > 1 && (isTime() || (distinct() >= 0.2 * present && hasCounterForm()));
    }

    /** Returns whether small groups of documents may share a rising value, as lines share an order number. */
    boolean mayRiseInGroups() {
        return hasCounterForm() && distinct() >= MIN_GROUPS && Collections.max(countsByHash.values()) <= present / 100;
    }

    /** Returns whether the name indicates a batch, whose documents share one value and arrive together. */
    boolean isBatch() {
        return distinct() > 1
                && !isUnique()
                && share(ValueKind.TEXT) < 0.5
                && BATCH_NAME.matcher(path).matches();
    }

    private boolean hasCounterForm() {
        return fractions == 0 && share(ValueKind.TEXT) < 0.5 && !isRandom();
    }

    /** Returns whether the values are strings of an unknown format. Times such as 12/28/2026 do not sort by age. */
    boolean isOpaqueString() {
        return strings > present / 2 && is(ValueKind.UNKNOWN);
    }

    /** Returns whether the values are random UUIDs. Ordered ones can claim version 4, but start with a time. */
    boolean isRandom() {
        return is(ValueKind.RANDOM_ID) && uuidFirstBytes.cardinality() >= Math.min(distinct(), 256) / 2;
    }

    boolean isUnique() {
        return distinct() >= 0.99 * documents;
    }

    /** Returns whether the field is worth trying even if no query uses it: not optional, an amount or free text. */
    boolean isPlausibleKey() {
        return present >= 0.9 * documents && fractions == 0 && distinct() > 1 && bytes / present <= MAX_KEY_BYTES;
    }
}
