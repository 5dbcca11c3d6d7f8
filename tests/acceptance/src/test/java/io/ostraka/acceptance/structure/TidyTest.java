package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.file.Directories;
import io.ostraka.server.options.OptionTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Rules about files. */
class TidyTest {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final int LINES_MAX = 800;
    private static final int USUAL_LINES = 400;
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)#:]*)(?:#([^)]+))?\\)");
    private static final Pattern PAGE_PATH = Pattern.compile("(docs/[\\w/-]+\\.md)(?:#([\\w-]+))?");

    static List<Path> sources() throws IOException {
        return files(ROOT, ".java");
    }

    /** Does not enter build output, where other processes create and delete files meanwhile. */
    private static List<Path> files(Path directory, String suffix) throws IOException {
        List<Path> found = new ArrayList<>();
        boolean module = Files.exists(directory.resolve("pom.xml"));
        for (Path entry :
                Directories.list(directory, module ? "(?!(target|node_modules)$)[^.].*" : "(?!node_modules$).*")) {
            if (Files.isDirectory(entry)) {
                found.addAll(files(entry, suffix));
            } else if (entry.toString().endsWith(suffix)) {
                found.add(entry);
            }
        }
        return found;
    }

    @Test
    void filesStaySmall() throws IOException {
        List<String> tooLong = new ArrayList<>();
        int overUsual = 0;
        List<Path> sources = sources();
        for (Path source : sources) {
            int lines = Files.readAllLines(source, StandardCharsets.UTF_8).size();
            if (lines > LINES_MAX) {
                tooLong.add(source + ": " + lines);
            }
            overUsual += lines > USUAL_LINES ? 1 : 0;
        }
        assertThat(sources).hasSizeGreaterThan(300);
        assertThat(tooLong).isEmpty();
        assertThat(overUsual * 10)
                .as("files over %d lines of %d", USUAL_LINES, sources.size())
                .isLessThan(sources.size());
    }

    /** Lower the number when a class leaves the list. */
    @Test
    void theListOfUncheckedClassesOnlyShrinks() throws IOException {
        List<String> classes = sources().stream()
                .map(source -> source.toString().replaceAll(".*/([^/]+)/src/(?:main|test)/.*/(\\w+)\\.java", "$1/$2"))
                .toList();
        assertThat(Files.readAllLines(ROOT.resolve("build-support/lint/legacy-classes.txt")))
                .hasSize(926)
                .isSubsetOf(classes);
    }

    @Test
    void everyPackageHasAPage() throws IOException {
        List<Path> without = new ArrayList<>();
        for (Path source : sources()) {
            boolean main = source.toString().contains("/src/main/java/");
            if (main && !Files.exists(source.resolveSibling("package-info.java"))) {
                without.add(source.getParent());
            }
        }
        assertThat(without.stream().distinct()).isEmpty();
    }

    @Test
    void nothingIsLeftForLater() throws IOException {
        List<String> found = new ArrayList<>();
        List<String> markers = List.of("TO" + "DO", "FIX" + "ME", "@Dis" + "abled", "@Ig" + "nore");
        Pattern later = Pattern.compile("(?<!\\w)(" + String.join("|", markers) + ")\\b");
        for (Path source : sources()) {
            for (String line : Files.readAllLines(source, StandardCharsets.UTF_8)) {
                if (markers.stream().anyMatch(line::contains)
                        && later.matcher(line).find()) {
                    found.add(source + ": " + line.strip());
                }
            }
        }
        assertThat(found).isEmpty();
    }

    @Test
    void theOptionsPageIsTheTable() throws IOException {
        Path page = ROOT.resolve("docs/reference/options.md");
        String should =
                "# Options of start, mongod and mongos\n\n<!-- Generated from `server/src/main/resources/io/ostraka/server/options/options.tsv`; "
                        + "`TidyTest` checks this page and writes the current version to `tests/acceptance/target/options.md`. -->\n\n"
                        + OptionTable.markdown();
        Files.writeString(Path.of("target/options.md"), should, StandardCharsets.UTF_8);
        assertThat(Files.exists(page) ? Files.readString(page, StandardCharsets.UTF_8) : "")
                .isEqualTo(should);
    }

    @Test
    void linksInDocumentsLeadSomewhere() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : files(ROOT, ".md")) {
            Matcher links = LINK.matcher(Files.readString(page));
            while (links.find()) {
                if (!exists(links.group(1).isEmpty() ? page : page.resolveSibling(links.group(1)), links.group(2))) {
                    broken.add(ROOT.relativize(page) + " → " + links.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void pagesNamedInCodeAndMessagesExist() throws IOException {
        List<Path> code = new ArrayList<>(List.of(ROOT.resolve("ostraka"), ROOT.resolve("pom.xml")));
        for (String directory : List.of(
                "build-support",
                "examples",
                "layers",
                "packaging",
                "server",
                "tools",
                "tests/acceptance",
                "tests/bench")) {
            code.addAll(files(ROOT.resolve(directory), ""));
        }
        List<String> broken = new ArrayList<>();
        for (Path file : code) {
            Matcher paths = PAGE_PATH.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
            while (paths.find()) {
                if (!exists(ROOT.resolve(paths.group(1)), paths.group(2))) {
                    broken.add(ROOT.relativize(file) + " → " + paths.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    private static boolean exists(Path page, String anchor) throws IOException {
        return Files.exists(page)
                && (anchor == null
                        || Files.readAllLines(page).stream()
                                .filter(line -> line.startsWith("#"))
                                .map(heading -> heading.toLowerCase(Locale.ROOT)
                                        .replaceAll("^#+ |[^\\w -]", "")
                                        .replace(' ', '-'))
                                .anyMatch(anchor::equals));
    }

    @Test
    void logEventsHaveUniqueIds() throws IOException {
        List<String> ids = new ArrayList<>();
        for (Path source : sources()) {
            if (source.toString().contains("/src/main/")) {
                String text = Files.readString(source, StandardCharsets.UTF_8);
                assertThat(text)
                        .as("%s must log through LogEvent", source)
                        .doesNotContain("LOG.info(", "LOG.warn(", "LOG.error(");
                Pattern.compile("LOG\\.at\\w+\\(\\),\\s+([\\d_]+)")
                        .matcher(text)
                        .results()
                        .forEach(id -> ids.add(id.group(1)));
            }
        }
        assertThat(ids).isNotEmpty().doesNotHaveDuplicates();
    }
}
