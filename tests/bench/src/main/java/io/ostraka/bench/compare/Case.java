package io.ostraka.bench.compare;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** A case of {@code cases.txt}, which describes the syntax. */
@NullMarked
record Case(String name, Set<Flag> flags, int repeats, List<Step> steps) {
    enum Flag {
        BOTH,
        REPLICAS,
        OWN,
        ORDERED,
        COUNTED,
        UNCHECKED
    }

    enum Phase {
        SETUP,
        BEFORE,
        TIMED,
        CHECK,
        AFTER
    }

    record Step(Phase phase, String text) {}

    private static final Pattern STEP = Pattern.compile("(?:(setup|before|check|after) )?((\\S+) ?(.*))");

    static List<Case> all() throws IOException {
        String file;
        try (InputStream in = Objects.requireNonNull(Case.class.getResourceAsStream("cases.txt"))) {
            file = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
        Map<String, String> templates = new HashMap<>();
        List<Case> cases = new ArrayList<>();
        for (String entry : file.replaceAll("(?m)^(#.*)?\n", "").strip().split("\n(?! )", -1)) {
            if (entry.startsWith("define ")) {
                String[] parts = entry.split(" ", 3);
                templates.put(parts[1], parts[2]);
            } else {
                cases.add(parse(entry, templates));
            }
        }
        return cases;
    }

    private static Case parse(String entry, Map<String, String> templates) {
        String[] parts = entry.split("\\|", 3);
        Set<Flag> flags = EnumSet.noneOf(Flag.class);
        int repeats = 1;
        for (String word : parts[1].strip().split(" ", -1)) {
            if (word.matches("x\\d+")) {
                repeats = Integer.parseInt(word.substring(1));
            } else if (!word.isEmpty()) {
                flags.add(Flag.valueOf(word.toUpperCase(Locale.ROOT)));
            }
        }
        List<Step> steps = parts[2].strip()
                .lines()
                .map(line -> parseStep(line.strip(), templates))
                .toList();
        return new Case(parts[0].strip(), flags, repeats, steps);
    }

    private static Step parseStep(String line, Map<String, String> templates) {
        MatchResult step = STEP.matcher(line).results().findFirst().orElseThrow();
        String template = templates.get(step.group(3));
        return new Step(
                step.group(1) == null
                        ? Phase.TIMED
                        : Phase.valueOf(step.group(1).toUpperCase(Locale.ROOT)),
                template == null ? step.group(2) : template.replace("%", step.group(4)));
    }

    List<String> steps(Phase phase) {
        return steps.stream()
                .filter(step -> step.phase == phase)
                .map(Step::text)
                .toList();
    }

    boolean runsOn(boolean sharded) {
        return flags.contains(Flag.BOTH) || sharded != flags.contains(Flag.REPLICAS);
    }

    boolean mentions(String text) {
        return steps.stream().anyMatch(step -> step.text.contains(text));
    }

    /** Returns the programs that the case runs. */
    List<String> programs() {
        return steps.stream()
                .filter(step -> step.text.startsWith("run ") || step.text.startsWith("follow "))
                .map(step -> step.text.split(" ", 3)[1])
                .toList();
    }
}
