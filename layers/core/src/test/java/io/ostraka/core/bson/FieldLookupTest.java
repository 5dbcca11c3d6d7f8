package io.ostraka.core.bson;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@NullMarked
class FieldLookupTest {
    private final Random random = new Random(1);

    @Test
    void agreesWithAScanOnRepeatedAndMissingNames() {
        RawDocument root = fields().put("inner", fields().build()).build();
        FieldLookup lookup = new FieldLookup(root);
        for (RawDocument document : List.of(root, root.find("inner").document())) {
            for (int i = 0; i < 1_000; i++) {
                String name = name();
                RawCursor found = lookup.find(document, name);
                assertThat(found == null ? null : found.value()).isEqualTo(document.get(name));
            }
        }
    }

    @Test
    @Timeout(20)
    void tryingEveryPrefixOfALongPathTakesLinearTime() {
        String path = "é.".repeat(1_000_000);
        RawDocument root =
                new RawBuilder().put("é", 1).put(path.substring(0, 999), 2).build();
        FieldLookup lookup = new FieldLookup(root);
        assertThat(IntStream.range(0, path.length()).filter(length -> lookup.findPrefix(root, path, length) != null))
                .containsExactly(1, 999);
    }

    @Test
    void findsANameThatIsNotValidUtf8ByItsDecodedForm() {
        RawDocument root = fields().put("xy", 7).build();
        root.array()[root.find("xy").nameOffset() + 1] = (byte) 0xFF;
        FieldLookup lookup = new FieldLookup(root);
        for (int i = 0; i < 100; i++) {
            assertThat(lookup.find(root, "x\ufffd").int32()).isEqualTo(7);
        }
    }

    @Test
    void findsArrayElementsInAnyOrder() {
        RawBuilder builder = new RawBuilder().openArray("a");
        IntStream.range(0, 300).forEach(i -> builder.put(Integer.toString(i), i));
        RawDocument root = builder.close().build();
        FieldLookup lookup = new FieldLookup(root);
        random.ints(100, 0, 300)
                .forEach(i -> assertThat(
                                lookup.element(root.find("a").document(), i).int32())
                        .isEqualTo(i));
    }

    private RawBuilder fields() {
        RawBuilder document = new RawBuilder();
        for (int i = 0; i < 300; i++) {
            document.put(name(), i);
        }
        return document;
    }

    private String name() {
        StringBuilder name = new StringBuilder();
        random.ints(random.nextInt(5), 0, 4).forEach(letter -> name.append("a\ufffd.é".charAt(letter)));
        return name.toString();
    }
}
