package io.ostraka.server.options;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Every flag and file key of {@code mongod} and {@code mongos} 8.0, from {@code options.tsv}: one line an option, with what
 * it means here.
 */
public final class OptionTable {
    private static final String FILE = "options.tsv";
    private static final List<Option> OPTIONS = List.copyOf(read());

    /** No server takes this option, so it is not in the file. */
    private static final Option ABSENT_HOSTS =
            new Option("absentHosts", "", Option.Takes.VALUES, Option.Treatment.OBEYED, Option.Programs.START, "");

    private final String program;
    private final Map<String, Option> byFlag = new LinkedHashMap<>();
    private final Map<String, Option> byKey = new LinkedHashMap<>();

    /** @param program {@code mongod}, {@code mongos}, {@code start} or {@code init} */
    public OptionTable(String program) {
        this.program = program;
        if (program.equals("init")) {
            byFlag.put(ABSENT_HOSTS.flag(), ABSENT_HOSTS);
        }
        for (Option option : OPTIONS) {
            if (option.programs().include(program)
                    || (program.equals("init") && option.flag().equals("rootPasswordFile"))) {
                byFlag.put(option.flag(), option);
                if (!option.key().isEmpty()) {
                    byKey.put(option.key(), option);
                }
            }
        }
    }

    private static List<Option> read() {
        List<Option> options = new ArrayList<>();
        try (InputStream in = OptionTable.class.getResourceAsStream(FILE)) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                if (line.startsWith("#")) {
                    continue;
                }
                String[] part = line.split("\t", -1);
                options.add(new Option(
                        part[0],
                        part[1],
                        Option.Takes.valueOf(part[2]),
                        Option.Treatment.valueOf(part[3]),
                        Option.Programs.valueOf(part[4]),
                        part[5]));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return options;
    }

    String program() {
        return program;
    }

    /** One line of help for each supported flag, in the table's order. */
    public List<String> obeyed() {
        return byFlag.values().stream()
                .filter(option -> option.treatment() == Option.Treatment.OBEYED)
                .map(option -> String.format(Locale.ROOT, "%-23s %s", option.flag(), option.why()))
                .toList();
    }

    Optional<Option> flag(String name) {
        return Optional.ofNullable(byFlag.get(name));
    }

    /** Whether a YAML path has keys below it. */
    boolean isSection(String path) {
        return byKey.keySet().stream().anyMatch(key -> key.startsWith(path + "."));
    }

    Optional<Option> key(String path) {
        return Optional.ofNullable(byKey.get(path));
    }

    /** The known name nearest to a mistyped one, if one is near. */
    Optional<String> nearest(String name, boolean keys) {
        return Spelling.nearest(name, keys ? byKey.keySet() : byFlag.keySet());
    }

    /** The table as Markdown rows, for {@code docs/reference/options.md}. */
    public static String markdown() {
        StringBuilder text = new StringBuilder("| Flag | YAML key | Program | Support |\n|---|---|---|---|\n");
        for (Option option : OPTIONS) {
            String here = switch (option.treatment()) {
                case OBEYED -> option.why();
                case WITHOUT_EFFECT -> "ignored with a warning: " + option.why();
                case REFUSED -> "rejected: " + option.why();
            };
            text.append("| `--").append(option.flag()).append("` | ");
            text.append(option.key().isEmpty() ? "" : "`" + option.key() + "`").append(" | ");
            text.append(option.programs().text());
            text.append(" | ").append(here).append(" |\n");
        }
        return text.toString();
    }
}
