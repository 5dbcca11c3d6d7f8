package io.ostraka.acceptance.reference;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * A document of a command that holds options. A probe puts an option there, followed by a field that no server knows,
 * so that a server that checks field names rejects the command without running it.
 *
 * @param text the command, in which the field {@code '?'} marks the position
 */
record OptionPosition(String text, BsonDocument command) {
    static final Path RESOURCES = Path.of("src/test/resources");
    private static final String UNKNOWN = "yyUnknown";
    private static final String LAST = "zzUnknown";

    static OptionPosition parse(String text) {
        return new OptionPosition(text, BsonDocument.parse(text));
    }

    static List<String> lines(String resource) throws IOException {
        return Files.readAllLines(RESOURCES.resolve(resource)).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
    }

    /** Returns the top level of every command, and the listed nested documents. */
    static List<OptionPosition> all() throws IOException {
        List<OptionPosition> all = new ArrayList<>();
        Set<String> commands = new HashSet<>();
        for (String line : lines("authorization-matrix.txt")) {
            String text = line.substring(0, line.indexOf("} | "));
            OptionPosition position = parse(text + ", '?': 1}");
            if (commands.add(position.command.getFirstKey())) {
                all.add(position);
            }
        }
        lines("option-positions.txt").forEach(line -> all.add(parse(line)));
        return all;
    }

    boolean isTopLevel() {
        return command.containsKey("?");
    }

    /** Returns the command with these options at the position. */
    BsonDocument with(BsonDocument options) {
        return replace(command, options).asDocument();
    }

    /** Whether the server rejects unknown names here. */
    boolean checksNames(Server server) {
        return error(server, new BsonDocument()).contains(LAST);
    }

    /** Returns the error message of a probe. */
    String probe(Server server, String name, BsonValue value) {
        return error(server, new BsonDocument(name, value));
    }

    /** Returns a test of whether the server treats an option with this value like a name that it does not know. */
    Predicate<String> isUnknown(Server server, BsonValue value) {
        String error = probe(server, UNKNOWN, value);
        return name -> probe(server, name, value).equals(error.replace(UNKNOWN, name));
    }

    /** Whether the server parses the option, and so gets to the unknown field after it. */
    boolean parses(Server server, String name, BsonValue value) {
        return probe(server, name, value).replaceFirst("\\{.*", "").contains(LAST);
    }

    static BsonValue value(String json) {
        return BsonDocument.parse("{v: " + json + "}").get("v");
    }

    private String error(Server server, BsonDocument options) {
        return server.run(with(options.append(LAST, new BsonInt32(1))))
                .getString("errmsg", new BsonString(""))
                .getValue();
    }

    private static BsonValue replace(BsonValue value, BsonDocument options) {
        if (value instanceof BsonArray array) {
            return new BsonArray(
                    array.stream().map(each -> replace(each, options)).toList());
        }
        if (!(value instanceof BsonDocument document)) {
            return value;
        }
        BsonDocument result = new BsonDocument();
        document.forEach((name, each) -> {
            if (name.equals("?")) {
                options.forEach(result::putIfAbsent);
            } else {
                result.put(name, replace(each, options));
            }
        });
        return result;
    }
}
