package io.ostraka.acceptance.combination;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.ostraka.command.dispatch.CommandRequirements.Kind;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.spec.CrudSpecs;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Makes new commands join the generator. {@code CombinationTest} checks that the commands of each action really succeed. */
class CommandCoverageTest {
    private static final Path EXCUSES = Path.of("src/test/resources/undrawn-commands.txt");

    @Test
    void everyCommandThatCanChangeSomethingIsDrawnOrExcused() throws IOException, IllegalAccessException {
        List<String> drawn = Action.all().stream().flatMap(Action::commandNames).toList();
        List<String> excused = Files.readAllLines(EXCUSES).stream()
                .filter(line -> !line.startsWith("#") && !line.isBlank())
                .flatMap(line -> Stream.of(line.split(" +", -1)))
                .toList();
        List<String> changing = declared().stream()
                .filter(spec ->
                        spec.needs().kind() == Kind.WRITE || spec.needs().kind() == Kind.CONTROL)
                .map(CommandSpec::name)
                .toList();

        assertThat(changing.stream().filter(name -> !drawn.contains(name)))
                .as("the commands that no action draws; draw a new one, or give a reason in %s", EXCUSES)
                .containsExactlyInAnyOrderElementsOf(excused);
    }

    private static List<CommandSpec<?>> declared() throws IllegalAccessException {
        List<CommandSpec<?>> specs = new ArrayList<>();
        for (JavaClass declarations : new ClassFileImporter().importPackagesOf(CrudSpecs.class)) {
            for (Field field : declarations.reflect().getFields()) {
                if (field.get(null) instanceof CommandSpec<?> spec) {
                    specs.add(spec);
                }
            }
        }
        return specs;
    }
}
