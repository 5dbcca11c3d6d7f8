package io.ostraka.acceptance.reference;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;

/** The subjects of docs/reference/differences.md: the first cell of each table row, without backticks. */
public final class DocumentedDifferences {
    private DocumentedDifferences() {}

    public static Set<String> subjects() throws IOException {
        return Files.readAllLines(Path.of("../../docs/reference/differences.md"), StandardCharsets.UTF_8).stream()
                .filter(line -> line.startsWith("| "))
                .map(line -> line.split("\\|", -1)[1].replace("`", "").strip())
                .collect(Collectors.toSet());
    }
}
