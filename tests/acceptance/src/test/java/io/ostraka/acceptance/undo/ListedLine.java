package io.ostraka.acceptance.undo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A line of the tool's list that has options. */
public record ListedLine(String description, List<String> options) {
    private static final Pattern LINE = Pattern.compile("(?m)^  \\S+ +(.*?) +(--time .*)$");

    public static List<ListedLine> parse(String listing) {
        return LINE.matcher(listing)
                .results()
                .map(line -> new ListedLine(
                        line.group(1),
                        Stream.of(line.group(2).split(" ", -1))
                                .map(word -> word.replace("'", ""))
                                .toList()))
                .toList();
    }

    /** Returns the only line whose description starts with a text. */
    static ListedLine only(String listing, String start) {
        List<ListedLine> lines = parse(listing).stream()
                .filter(line -> line.description.startsWith(start))
                .toList();
        assertThat(lines).as(listing).hasSize(1);
        return lines.getFirst();
    }

    public String selector() {
        return options.getLast();
    }
}
