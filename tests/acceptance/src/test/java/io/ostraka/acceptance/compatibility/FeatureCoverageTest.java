package io.ostraka.acceptance.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Makes new features join {@code ostraka bench all}. {@link CompatibilityTest} keeps their list equal to the declarations. */
class FeatureCoverageTest {
    private static final Path DECLARED = Path.of("../../docs/reference/commands.md");
    private static final Path BENCH = Path.of("../bench/src/main/resources/io/ostraka/bench/compare");

    @Test
    void everyCommandStageAndOperatorHasACaseOrAReason() throws IOException {
        String cases = Files.readString(BENCH.resolve("cases.txt"));
        Map<String, String> casesByKind = sections(cases);
        Set<String> untimed = new TreeSet<>();
        sections(Files.readString(DECLARED)).forEach((kind, section) -> {
            // An operator needs a case of its own kind, because kinds share names such as $max.
            String steps = casesByKind.getOrDefault(kind, cases).replaceAll("(?m)^(#.*|[^ |\n][^|\n]*\\|)", "");
            Pattern.compile("(?m)^`.*")
                    .matcher(section)
                    .results()
                    .flatMap(line -> List.of(line.group().replace("`", "").split(" ", -1)).stream())
                    .filter(name ->
                            !use(kind, Pattern.quote(name)).matcher(steps).find())
                    .forEach(untimed::add);
        });

        String reasons = Files.readString(BENCH.resolve("untimed.txt"));
        assertThat(untimed)
                .as("Add a case to cases.txt in %s, or a reason to untimed.txt", BENCH)
                .containsExactlyInAnyOrder(reasons.replaceAll("#.*", "").strip().split("\\s+", -1));
    }

    private static Pattern use(String kind, String name) {
        return Pattern.compile(
                kind.endsWith("commands")
                        ? "(?m)(^[^{\n]*\\{|admin )" + name + ":|/api/" + name + "\\b"
                        : "[{ ]" + name + ":|['.]" + name + "'");
    }

    private static Map<String, String> sections(String text) {
        Map<String, String> sections = new HashMap<>();
        for (String section : text.split("\n## ", -1)) {
            String[] parts = section.split("\n", 2);
            sections.put(parts[0], parts[1]);
        }
        return sections;
    }
}
