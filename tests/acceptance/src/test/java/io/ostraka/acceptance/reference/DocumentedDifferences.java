package io.ostraka.acceptance.reference;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The subjects of the manual's two pages of differences: the first cell of each table row, without backticks. */
public final class DocumentedDifferences {
    private DocumentedDifferences() {}

    public static Set<String> subjects() throws IOException {
        Set<String> subjects = new HashSet<>();
        for (String page : List.of("docs/reference/differences.md", "docs/reference/differences-in-detail.md")) {
            Files.readAllLines(Path.of("../..", page)).stream()
                    .filter(line -> line.startsWith("| "))
                    .map(line -> line.split("\\|", -1)[1].replace("`", "").strip())
                    .forEach(subjects::add);
        }
        return subjects;
    }
}
