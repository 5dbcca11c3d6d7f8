package io.ostraka.acceptance.spec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.bson.BsonDocument;

/**
 * One page; its words are in the package page.
 *
 * @param name the file's, without its ending
 * @param covers the table entries it is about
 * @param shapes where it runs
 * @param differences subjects in docs/reference/differences-in-detail.md by the line of the case they explain; line 0 is the whole file
 */
record SpecPage(
        String name, TreeSet<String> covers, Shapes shapes, List<Step> steps, Map<Integer, String> differences) {
    /** Where a page runs. */
    enum Shapes {
        BOTH,
        NODE,
        CLUSTER
    }

    /** What a page does, in order. */
    sealed interface Step {
        int line();
    }

    /** A fresh collection. */
    record Given(int line, String collection, List<BsonDocument> documents) implements Step {}

    /** A command, the database it is sent to if not the page's own, and what it must come to. */
    record When(int line, Optional<String> database, BsonDocument command, Expected expected, Optional<String> pending)
            implements Step {}

    /** A line of a table, which {@link SpecRow} runs. */
    record Row(int line, SpecRow row) implements Step {}

    /** A line of the table {@code admin}: a command on that database, and what it must come to. */
    record Order(int line, BsonDocument command, Expected expected) implements Step {}

    /** What a command must come to. */
    sealed interface Expected {}

    record Fields(BsonDocument fields) implements Expected {}

    record Documents(List<BsonDocument> documents, boolean inOrder) implements Expected {}

    record Failure(String codeName) implements Expected {}

    /** All pages, sorted by name; the system property {@code spec} selects names by a regular expression for their start. */
    static List<SpecPage> all() {
        try (Stream<Path> files = Files.walk(Path.of("specs"))) {
            return files.filter(file -> file.toString().endsWith(".spec"))
                    .sorted()
                    .map(SpecPage::read)
                    .filter(page -> page.name().matches("(" + System.getProperty("spec", "") + ").*"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SpecPage read(Path file) {
        try {
            String name = Path.of("specs").relativize(file).toString().replace(".spec", "");
            return new Reader(name, Files.readAllLines(file, StandardCharsets.UTF_8)).page();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A word at the margin, what stands behind it, and the lines below. */
    private record Word(int line, String word, String rest, List<Below> below) {
        String text() {
            return rest + " " + String.join(" ", below.stream().map(Below::text).toList());
        }
    }

    private record Below(int line, String text) {}

    private static final class Reader {
        private final String name;
        private final List<Word> words = new ArrayList<>();
        private final TreeSet<String> covers = new TreeSet<>();
        private final List<Step> steps = new ArrayList<>();
        private final Map<Integer, String> differences = new HashMap<>();
        private Shapes shapes = Shapes.BOTH;

        Reader(String name, List<String> lines) {
            this.name = name;
            String subject = null;
            for (int i = 0; i < lines.size(); i++) {
                String line = lines.get(i).stripTrailing();
                if (line.isBlank() || line.stripLeading().startsWith("#")) {
                    continue;
                }
                if (line.startsWith("all-differ ")) {
                    differences.put(0, line.substring("all-differ ".length()));
                    continue;
                }
                if (line.strip().startsWith("differs ")) {
                    subject = line.strip().substring("differs ".length());
                    continue;
                }
                if (subject != null) {
                    differences.put(i + 1, subject);
                    subject = null;
                }
                if (Character.isWhitespace(line.charAt(0))) {
                    words.getLast().below().add(new Below(i + 1, line.strip()));
                } else {
                    int space = line.indexOf(' ');
                    String word = space < 0 ? line : line.substring(0, space);
                    String rest = space < 0 ? "" : line.substring(space + 1).strip();
                    words.add(new Word(i + 1, word, rest, new ArrayList<>()));
                }
            }
        }

        SpecPage page() {
            Optional<String> pending = Optional.empty();
            for (int i = 0; i < words.size(); i++) {
                Word word = words.get(i);
                switch (word.word()) {
                    case "covers" ->
                        covers.addAll(Arrays.asList(word.text().strip().split(",?\\s+")));
                    case "shapes" -> shapes = Shapes.valueOf(word.rest().toUpperCase(Locale.ROOT));
                    case "given" -> steps.add(new Given(word.line(), word.rest(), documents(word)));
                    case "values", "shows", "finds", "changes", "upserts", "groups", "windows", "pipelines" ->
                        word.below()
                                .forEach(row -> steps.add(new Row(
                                        row.line(), SpecRow.read(SpecRow.Kind.valueOf(word.word()), row.text()))));
                    case "admin" -> word.below().forEach(row -> steps.add(order(row)));
                    case "pending" -> pending = Optional.of(word.rest());
                    case "when" -> {
                        Expected expected = expected(words.get(++i));
                        String text = word.text().strip();
                        int brace = text.indexOf('{');
                        Optional<String> database = brace == 0
                                ? Optional.empty()
                                : Optional.of(text.substring(0, brace).strip());
                        steps.add(new When(
                                word.line(), database, BsonDocument.parse(text.substring(brace)), expected, pending));
                        pending = Optional.empty();
                    }
                    default -> throw wrong(word);
                }
            }
            return new SpecPage(name, covers, shapes, List.copyOf(steps), Map.copyOf(differences));
        }

        private static Order order(Below row) {
            int arrow = row.text().lastIndexOf(" -> ");
            String end = row.text().substring(arrow + 4).strip();
            return new Order(
                    row.line(),
                    BsonDocument.parse(row.text().substring(0, arrow)),
                    end.startsWith("fails ")
                            ? new Failure(end.substring("fails ".length()))
                            : new Fields(BsonDocument.parse(end)));
        }

        private Expected expected(Word word) {
            return switch (word.word()) {
                case "then" -> new Fields(BsonDocument.parse(word.text()));
                case "fails" -> new Failure(word.rest());
                case "docs" -> new Documents(documents(word), !word.rest().equals("any order"));
                default -> throw wrong(word);
            };
        }

        private List<BsonDocument> documents(Word word) {
            return word.below().stream()
                    .map(row -> BsonDocument.parse(row.text()))
                    .toList();
        }

        private IllegalArgumentException wrong(Word word) {
            return new IllegalArgumentException(
                    name + ":" + word.line() + ": '" + word.word() + "' is not understood here");
        }
    }
}
