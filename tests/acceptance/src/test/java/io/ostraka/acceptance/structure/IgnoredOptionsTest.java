package io.ostraka.acceptance.structure;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Modules;
import io.ostraka.command.dispatch.InternalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual explains every command option that a parser accepts and discards. */
class IgnoredOptionsTest {
    private static final Pattern IGNORED = Pattern.compile("IgnoredOptions\\.accept\\w*\\(\\s*\\w+,\\s*\"(\\w+)\"");

    @Test
    void everyIgnoredOptionIsDocumented() throws IOException {
        Set<String> options = new TreeSet<>(InternalOptions.names());
        for (String module : List.of("command", "node", "router", "sharding")) {
            try (Stream<Path> files = Files.walk(Path.of(Modules.directory(module), "src", "main", "java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    IGNORED.matcher(Files.readString(file)).results().forEach(match -> options.add(match.group(1)));
                }
            }
        }
        String manual = Files.readString(Path.of("../..", "docs/reference/ignored-options.md"));
        assertThat(options)
                .contains("oplogReplay")
                .allMatch(name -> manual.contains("`" + name + "`") || manual.contains("." + name + "`"));
    }
}
