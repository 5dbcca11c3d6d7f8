package io.ostraka.query.index;

import static io.ostraka.query.TestRun.CONTEXT;
import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IndexedPathsTest {
    private static final List<String> NAMES = List.of("a", "a", "b", "b", "c", "0", "language", "a.b");
    private static final List<BsonValue> SCALARS = List.of(
            new BsonInt32(1), new BsonDouble(1), new BsonInt32(2), new BsonString("running"), new BsonString("none"));

    private static IndexDefinition index(String rest) {
        return IndexDefinition.parse(doc("{name: 'i', " + rest + "}"));
    }

    private static boolean isAffected(IndexDefinition index, RawDocument before, RawDocument after) {
        return ChangedPaths.between(before, after)
                .map(new IndexedPaths(index)::includesAny)
                .orElse(true);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "key: {a: 1}|{a: [1, 2], n: 1}|{a: [1, 2], n: 2}|false",
                "key: {a: 1}|{n: 1, a: [1, 2]}|{a: [1, 2], m: 1}|false",
                "key: {a: 1}|{a: 1}|{a: 1.0}|true",
                "key: {a: 1}|{a: {b: 1, c: 1}}|{a: {c: 1, b: 1}}|true",
                "key: {'a.b': 1}|{a: [{b: 1, n: 1}]}|{a: [{b: 1, n: 2}]}|false",
                "key: {'a.b': 1}|{a: [{b: 1}]}|{a: [{b: 1}, {n: 1}]}|true",
                "key: {'a.0.b': 1}|{a: [{b: 1}]}|{a: [{b: 2}]}|true",
                "key: {a: 1}, partialFilterExpression: {b: {$gt: 1}}|{a: 1, b: 1}|{a: 1, b: 2}|true",
                "key: {a: 1}, partialFilterExpression: {b: {$gt: 1}}|{a: 1, n: 1}|{a: 1, n: 2}|false",
                "key: {a: 'text'}|{a: 'x', n: 1}|{a: 'x', n: 2}|false",
                "key: {'a.b': 'text'}|{a: {b: 'x'}}|{a: {b: 'x', language: 'de'}}|true",
                "key: {n: 1, a: 'text'}|{a: 'x', n: 1}|{a: 'x', n: 2}|true",
                "key: {a: '2dsphere'}|{a: [1, 2], n: 1}|{a: [1, 2], n: 2}|false",
                "key: {a: '2d'}|{a: {x: 1, y: 2}}|{a: {x: 1, y: 3}}|true",
                "key: {'a.$**': 1}|{a: {b: 1}, n: 1}|{a: {b: 1}, n: 2}|false",
                "key: {'$**': 1}, wildcardProjection: {'a.n': 0}|{a: {n: 1}}|{a: {n: 2}}|false",
                "key: {'$**': 1}, wildcardProjection: {'a.n': 0}|{a: {n: 1}}|{a: {}}|true"
            })
    void anUpdateAffectsOnlyTheIndexesOfItsPaths(String index, String before, String after, boolean affected) {
        assertThat(isAffected(index(index), doc(before), doc(after))).isEqualTo(affected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "key: {a: 1}",
                "key: {'a.b': 1, 'a.c': 1}, sparse: true",
                "key: {'a.0.b': 1}",
                "key: {'a.b': 'hashed'}",
                "key: {c: 1}, partialFilterExpression: {$or: [{'a.b': {$exists: true}}, {'b.0': 1}]}",
                "key: {'a.b': 'text'}",
                "key: {'a.b': 'text', b: 'text'}, unique: true",
                "key: {c: 1, 'a.b.$**': 1}",
                "key: {'$**': 1}, wildcardProjection: {'a.b': 0, c: 0}",
                "key: {'$**': 1}, wildcardProjection: {'a.b': 1}"
            })
    void anUnaffectedIndexKeepsItsKeys(String definition) {
        IndexDefinition index = index(definition);
        IndexKeys keys = IndexKeys.of(index, CONTEXT);
        SplittableRandom random = new SplittableRandom(definition.hashCode());
        int skipped = 0;
        for (int i = 0; i < 3_000; i++) {
            BsonDocument document = document(random, 3);
            RawDocument before = RawDocument.of(document);
            change(document, random);
            RawDocument after = RawDocument.of(document);
            if (!isAffected(index, before, after) && isIndexable(keys, before)) {
                skipped++;
                assertThat(keys.of(before).isIdenticalTo(keys.of(after)))
                        .as("%s to %s", before, after)
                        .isTrue();
            }
        }
        assertThat(skipped).isGreaterThan(100);
    }

    private static boolean isIndexable(IndexKeys keys, RawDocument document) {
        try {
            var _ = keys.of(document);
            return true;
        } catch (CommandException _) {
            return false;
        }
    }

    private static void change(BsonValue value, SplittableRandom random) {
        List<BsonValue> children = new ArrayList<>(
                value.isArray() ? value.asArray() : value.asDocument().values());
        children.removeIf(child -> !child.isArray() && !child.isDocument());
        if (!children.isEmpty() && random.nextInt(4) > 0) {
            change(pick(children, random), random);
        } else if (value.isArray()) {
            value.asArray().add(random.nextInt(value.asArray().size() + 1), value(random, 1));
        } else if (random.nextBoolean()) {
            value.asDocument().remove(pick(NAMES, random));
        } else {
            value.asDocument().put(pick(NAMES, random), value(random, 1));
        }
    }

    private static BsonDocument document(SplittableRandom random, int depth) {
        BsonDocument document = new BsonDocument();
        for (int count = random.nextInt(4); count > 0; count--) {
            document.put(pick(NAMES, random), value(random, depth - 1));
        }
        return document;
    }

    private static BsonValue value(SplittableRandom random, int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(4)) {
            case 0 -> pick(SCALARS, random);
            case 1 -> new BsonArray(List.of(value(random, depth), value(random, depth - 1)));
            default -> document(random, depth);
        };
    }

    private static <T> T pick(List<T> values, SplittableRandom random) {
        return values.get(random.nextInt(values.size()));
    }
}
