package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the scheduled workflow runs every test that the default suite leaves out or shortens. */
class LongSuiteTest {
    private static final Path ROOT = Path.of("../..");
    private static final Pattern SCALES = Pattern.compile("TestSize\\.of\\(|\"ostraka\\.long\"");
    private static final Pattern RUNS_IN_A_PART = Pattern.compile("@Tag\\(\"scaled\"\\)|\\n@Tag\\(\"long\"\\)");

    @Test
    void theWorkflowRunsEveryPart() throws IOException {
        assertThat(matches(".github/workflows/scheduled.yml", "- part: (\\d+)"))
                .hasSameElementsAs(matches("build-support/long-parts.txt", "(?m)^([^#\\s]+)"));
    }

    @Test
    void testsThatGrowInTheLongSuiteAreTaggedScaled() throws IOException {
        List<Path> untagged = new ArrayList<>();
        for (Path source : TidyTest.sources()) {
            if (source.toString().endsWith("Test.java")) {
                String text = Files.readString(source);
                if (SCALES.matcher(text).find() && !RUNS_IN_A_PART.matcher(text).find()) {
                    untagged.add(source);
                }
            }
        }
        assertThat(untagged)
                .as("A part runs only the tests tagged long or scaled. Tag those that grow in the long suite as scaled")
                .isEmpty();
    }

    private static List<String> matches(String file, String pattern) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(ROOT.resolve(file)))
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
