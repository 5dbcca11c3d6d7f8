package io.ostraka.acceptance.security;

import io.ostraka.acceptance.support.Modules;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonMinKey;

/**
 * Finds the fields of every command in a server's command table. The candidates are the names that the source code
 * reads, and the server's reply to a probe shows whether a command reads one.
 */
final class CommandFields {
    /** A field of a request, and whether the user may run that request. */
    record Target(RawDocument request, List<String> path, boolean permitted) {}

    private static final String UNKNOWN = "unknownField";
    private static final Pattern READ = Pattern.compile("(?:fields\\s*\\.\\w+\\(|accept\\(fields, )\"([$\\w]+)\"");
    private static final Pattern LITERAL = Pattern.compile("\"([$\\w]+)\"");

    private final Set<String> names = new TreeSet<>();
    private final Set<String> generic = new TreeSet<>();
    private final List<BsonDocument> templates = new ArrayList<>();

    CommandFields() throws IOException {
        for (String module : List.of("command", "security", "node", "sharding", "router", "lab-core", "server")) {
            try (Stream<Path> files = Files.walk(Path.of(Modules.directory(module), "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String source = Files.readString(file);
                    READ.matcher(source).results().forEach(match -> names.add(match.group(1)));
                    LITERAL.matcher(source)
                            .results()
                            .map(match -> match.group(1))
                            .filter(Fields::isGeneric)
                            .forEach(generic::add);
                }
            }
        }
        names.removeAll(generic);
        for (String file : List.of("authorization-matrix.txt", "query-templates.txt")) {
            Files.readAllLines(Path.of("src/test/resources", file)).stream()
                    .filter(line -> !line.startsWith("#"))
                    .forEach(line -> templates.add(WireClient.command(line.split(" \\| ", -1)[0])));
        }
    }

    List<Target> of(String command, WireClient client) {
        List<BsonDocument> requests = new ArrayList<>(templates.stream()
                .filter(template -> template.getFirstKey().equals(command))
                .toList());
        if (requests.isEmpty()) {
            requests.add(WireClient.command("{" + command + ": 1, $db: 'admin'}"));
        }
        List<Target> targets = new ArrayList<>();
        for (BsonDocument request : requests) {
            RawDocument timed = RawDocument.of(request.clone().append("maxTimeMS", new BsonInt32(2_000)));
            boolean permitted = WireClient.code(client.send(timed)) != ErrorCode.UNAUTHORIZED.number();
            boolean first = targets.isEmpty();
            paths(RawDocument.of(request), List.of(), path -> {
                boolean common = path.equals(List.of(command)) || path.equals(List.of("$db"));
                if (first || !common) {
                    targets.add(new Target(timed, path, permitted));
                }
            });
            if (first) {
                String ignored = probe(client, timed, UNKNOWN);
                Stream.of(
                                Stream.of(UNKNOWN),
                                generic.stream(),
                                names.stream()
                                        .filter(name ->
                                                !probe(client, timed, name).equals(ignored.replace(UNKNOWN, name))))
                        .flatMap(each -> each)
                        .filter(name -> !request.containsKey(name))
                        .forEach(name -> targets.add(new Target(with(timed, name), List.of(name), permitted)));
            }
        }
        return targets;
    }

    private static RawDocument with(RawDocument request, String name) {
        return RawDocument.of(request.toBson().append(name, new BsonMinKey()));
    }

    private static String probe(WireClient client, RawDocument request, String name) {
        return String.valueOf(client.send(with(request, name)).get("errmsg"));
    }

    private static void paths(RawDocument document, List<String> prefix, Consumer<List<String>> visitor) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            List<String> path =
                    Stream.concat(prefix.stream(), Stream.of(field.name())).toList();
            visitor.accept(path);
            if (field.isDocument() || field.isArray()) {
                paths(field.document(), path, visitor);
            }
        }
    }
}
