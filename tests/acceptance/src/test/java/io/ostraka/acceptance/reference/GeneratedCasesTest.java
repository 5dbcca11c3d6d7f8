package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.reference.Difference.Kind;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** Compares Ostraka with MongoDB on generated cases. See docs/contributing/reference-testing.md for the properties. */
@Tag("reference")
class GeneratedCasesTest {
    private static final int BLOCK_SIZE = 40;
    private static final String CASES = "cases";

    private final long seed = Seeds.fresh();
    private final Report report = new Report();
    private final Set<String> subjects = new TreeSet<>();
    private final Map<Boolean, Runners> runners = new HashMap<>();
    private ReferenceServers servers;

    private record Runners(CaseRunner mongodb, CaseRunner ostraka) {}

    @BeforeEach
    void start(@TempDir Path directory) {
        servers = new ReferenceServers(directory);
    }

    @AfterEach
    void stop() throws IOException {
        try {
            for (Runners pair : runners.values()) {
                pair.mongodb().close();
                pair.ostraka().close();
            }
        } finally {
            servers.close();
        }
    }

    @Test
    void differencesStayWithinTheTargets() throws Exception {
        List<Family> families = families();
        assertThat(families).as("families selected by reference.family").isNotEmpty();
        long cases = Long.getLong("reference.cases", 100_000);
        int weights = families.stream().mapToInt(Family::weight).sum();
        for (Family family : families) {
            try {
                run(family, Math.ceilDiv(cases * family.weight(), weights));
            } finally {
                Files.writeString(
                        Path.of("target/reference-report.txt"),
                        "seed " + seed + "\n" + report.summary() + report.details(),
                        StandardCharsets.UTF_8);
            }
        }
        String context =
                "seed " + seed + ", examples in tests/acceptance/target/reference-report.txt\n" + report.summary();
        assertThat(report.total(Kind.WRITE)).as("differing writes; %s", context).isZero();
        assertThat(report.total(Kind.VALUE) + report.total(Kind.REJECTED))
                .as("wrong values and rejections; %s", context)
                .isLessThanOrEqualTo(report.total(CASES) / 1000);
        assertThat(report.total(Kind.ACCEPTED) + report.total(Kind.CODE))
                .as("other error differences; %s", context)
                .isLessThanOrEqualTo(report.total(CASES) / 100);
        subjects.removeAll(DocumentedDifferences.subjects());
        assertThat(subjects)
                .as("subjects missing from docs/reference/differences-in-detail.md")
                .isEmpty();
    }

    private void run(Family family, long cases) {
        Draw seeds = new Draw(seed * 31 + family.name().hashCode());
        long blockSeed = 0;
        for (int i = 0; i < cases; i++) {
            if (i % BLOCK_SIZE == 0) {
                blockSeed = seeds.anyLong();
            }
            Case input = family.generate(new Draw(seeds.anyLong()), new Draw(blockSeed));
            Outcome expected = runners(input).mongodb().run(family, input);
            report.count(family, CASES);
            if (expected.failed()) {
                report.count(family, "errors in MongoDB");
            }
            Difference.between(input, expected, runners(input).ostraka().run(family, input))
                    .ifPresent(found -> classify(family, found));
        }
    }

    private void classify(Family family, Difference difference) {
        Optional<String> subject = family.intentional(difference).or(() -> explainedByEquivalent(family, difference));
        if (subject.isPresent()) {
            subjects.add(subject.get());
            report.addDocumented(family, difference, subject.get());
        } else {
            report.add(
                    family,
                    difference,
                    found -> Shrinker.shrink(
                            family,
                            found,
                            input -> compare(family, input)
                                    .filter(smaller -> explainedByEquivalent(family, smaller)
                                            .isEmpty())));
        }
    }

    private Optional<String> explainedByEquivalent(Family family, Difference difference) {
        return family.equivalent(difference.input())
                .filter(equivalent -> {
                    Case input = equivalent.input();
                    return Difference.between(input, runners(input).mongodb().run(family, input), difference.ostraka())
                            .isEmpty();
                })
                .map(Family.Equivalent::subject);
    }

    private Optional<Difference> compare(Family family, Case input) {
        Runners pair = runners(input);
        return Difference.between(
                input, pair.mongodb().run(family, input), pair.ostraka().run(family, input));
    }

    private Runners runners(Case input) {
        return runners.computeIfAbsent(input.has(Case.Trait.SHARDED), sharded -> {
            String database = "reference_" + ProcessHandle.current().pid() + (sharded ? "_sharded" : "");
            try {
                return new Runners(
                        new CaseRunner(servers.mongodb(sharded), database),
                        new CaseRunner(servers.ostraka(), database).withBothLayouts());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static List<Family> families() {
        String selected = System.getProperty("reference.family", "");
        return ReflectionSupport.findAllClassesInPackage(
                        Family.class.getPackageName(),
                        type -> Family.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers()),
                        name -> true)
                .stream()
                .map(type -> (Family) ReflectionSupport.newInstance(type))
                .filter(family ->
                        selected.isEmpty() || List.of(selected.split(",", -1)).contains(family.name()))
                .sorted(Comparator.comparing(Family::name))
                .toList();
    }
}
