package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.core.placement.Namespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A client command with placeholders for its target; see {@code namespace-commands.txt}. */
record CommandTemplate(String name, CommandRequirements needs, String mark, String text) {
    /** Returns the templates of all client commands in a table. */
    static List<CommandTemplate> of(CommandTable table) throws IOException {
        List<String> lines = Files.readAllLines(Path.of("src/test/resources/namespace-commands.txt"));
        List<CommandTemplate> all = new ArrayList<>();
        for (Command<?> command :
                table.all().stream().filter(each -> !each.needs().internal()).toList()) {
            List<String> listed = lines.stream()
                    .filter(line -> line.matches("(\\w+ )?\\{" + command.name() + ":.*"))
                    .toList();
            for (String line : listed.isEmpty() ? List.of(derive(command)) : listed) {
                int start = line.indexOf('{');
                all.add(new CommandTemplate(
                        command.name(),
                        command.needs(),
                        line.substring(0, start).strip(),
                        line.substring(start)));
            }
        }
        all.removeIf(template -> template.mark.equals("skip"));
        return all;
    }

    private static String derive(Command<?> command) {
        String value = switch (command.needs().scope()) {
            case COLLECTION -> "'@c'";
            case NAMED_COLLECTION -> "'@n'";
            case NAMED_DATABASE -> "'@d'";
            case NONE, AUTHENTICATED, DATABASE, CLUSTER -> "1";
        };
        assertThat(command.needs().kind() == CommandRequirements.Kind.WRITE && value.matches("'@[cn]'"))
                .as("%s writes to a collection, so namespace-commands.txt must give its arguments", command.name())
                .isFalse();
        return "{" + command.name() + ": " + value + "}";
    }

    /** Whether the command may change its target. */
    boolean writes() {
        return text.contains("$out")
                || text.contains("$merge")
                || (needs.kind() == CommandRequirements.Kind.WRITE
                        && (text.contains("@") || name.equals("dropDatabase")));
    }

    /** Returns the error code, or 0. */
    int run(MongoClient client, Namespace target, String work) {
        return InspectedDeployment.code(
                client,
                needs.adminOnly() ? "admin" : target.database(),
                text.replace("@n", target.toString())
                        .replace("@c", target.collection())
                        .replace("@d", target.database())
                        .replace("@w", work));
    }

    @Override
    public String toString() {
        return text;
    }
}
