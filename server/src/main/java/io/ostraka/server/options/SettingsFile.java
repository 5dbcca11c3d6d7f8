package io.ostraka.server.options;

import io.ostraka.core.file.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/** Reads a configuration file: YAML, or the older {@code key = value} format. */
@NullMarked
final class SettingsFile {
    private static final int MAX_BYTES = 1 << 20;
    private static final Pattern ASSIGNMENT = Pattern.compile("([\\w.]+)\\s*=(.*)");
    private static final Pattern QUOTED = Pattern.compile("\\s*([\"'])(.*?)\\1\\s*(#.*)?");
    private static final int MAX_KEY_LENGTH = 200;

    private final OptionTable table;
    private final Path file;
    private final Given given = new Given();

    /** The highest level that a switch such as {@code vv=true} sets. It overrides {@code verbose}. */
    private int switchedVerbosity;

    private SettingsFile(OptionTable table, Path file) {
        this.table = table;
        this.file = file;
    }

    /** Reads a file. Throws {@link OptionError} for an unknown, unsupported or ambiguous setting. */
    static Given read(OptionTable table, Path file) {
        SettingsFile reader = new SettingsFile(table, file);
        String text = reader.text();
        List<String> lines = text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith(";"))
                .toList();
        if (lines.isEmpty() || ASSIGNMENT.matcher(lines.getFirst()).matches()) {
            lines.forEach(reader::readAssignment);
            if (reader.switchedVerbosity > 0) {
                String key = "v".repeat(reader.switchedVerbosity);
                OptionValues.add(reader.given, table.flag("verbose").orElseThrow(), key, key + " in " + file);
            }
        } else {
            reader.readYaml(text);
        }
        return reader.given;
    }

    /** Invalid bytes become U+FFFD, which is accepted in comments and rejected in values. */
    private String text() {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new OptionError("The settings file " + file + " is larger than " + MAX_BYTES + " bytes.");
            }
            // Text copied from a web page often has non-breaking spaces.
            return TextFiles.decode(bytes).replace('\u00A0', ' ');
        } catch (IOException e) {
            throw new OptionError("The settings file " + file + " cannot be read: "
                    + (Files.exists(file) ? e.getMessage() : "no such file") + ".");
        }
    }

    private void readAssignment(String line) {
        Matcher assignment = ASSIGNMENT.matcher(line);
        if (!assignment.matches()) {
            throw new OptionError("Expected key=value in " + file + ", but found '"
                    + line.replaceFirst("(?is)(password).*", "$1...") + "'.");
        }
        String name = assignment.group(1);
        boolean repeatedV = name.matches("vv+");
        Option option = table.flag(repeatedV ? "verbose" : name).orElseThrow(() -> unknown(name, false));
        Matcher quoted = QUOTED.matcher(assignment.group(2));
        // A path or a filter can contain '#', so a comment after it needs a preceding space.
        String comment = name.matches(".*([pP]ath|Filter|File|Password)") ? "\\s[#;].*" : "(#|\\s;).*";
        String value = quoted.matches()
                ? quoted.group(2)
                : assignment.group(2).replaceFirst(comment, "").strip();
        if (!repeatedV) {
            add(option, name, value);
        } else if (OptionValues.isOn(value, name + " in " + file)) {
            switchedVerbosity = Math.max(switchedVerbosity, name.length());
        }
    }

    /** Reads nodes, not objects, so that a value such as {@code 1e3} stays as it was written. */
    private void readYaml(String text) {
        try {
            boolean found = false;
            for (Node root :
                    new Compose(LoadSettings.builder().setLabel(file.toString()).build()).composeAllFromString(text)) {
                if (root instanceof ScalarNode empty && scalar("", empty).isEmpty()) {
                    continue;
                }
                // MongoDB ignores the later documents, which can hide a setting such as access control.
                if (found) {
                    throw new OptionError("The settings file " + file
                            + " has settings before and after a '---' line. Remove that line.");
                }
                found = true;
                readNode("", root);
            }
        } catch (MarkedYamlEngineException e) {
            // The parser's message quotes the text, which may hold a password.
            String line = e.getProblemMark()
                    .map(mark -> "line " + (mark.getLine() + 1))
                    .orElse("syntax error");
            throw new OptionError("The settings file " + file + " is not valid YAML: "
                    + (text.toLowerCase(Locale.ROOT).contains("password") ? line : e.getMessage()));
        } catch (StackOverflowError e) {
            throw new OptionError("The settings file " + file + " is nested too deeply.");
        } catch (YamlEngineException e) {
            throw new OptionError("The settings file " + file + " is not valid YAML: " + e.getMessage());
        }
    }

    private void readNode(String key, Node node) {
        if (key.length() > MAX_KEY_LENGTH) {
            throw unknown(key, true);
        }
        if (node instanceof MappingNode mapping
                && (key.equals("setParameter") || table.key(key).isEmpty())) {
            for (NodeTuple entry : mapping.getValue()) {
                readNode((key.isEmpty() ? "" : key + ".") + scalar(key, entry.getKeyNode()), entry.getValueNode());
            }
        } else if (node instanceof SequenceNode list && (key.equals("net.bindIp") || key.equals("host.zones"))) {
            readScalar(
                    key, list.getValue().stream().map(item -> scalar(key, item)).collect(Collectors.joining(",")));
        } else if (node instanceof SequenceNode list) {
            list.getValue().forEach(item -> readScalar(key, scalar(key, item)));
        } else {
            readScalar(key, scalar(key, node));
        }
    }

    private String scalar(String key, Node node) {
        if (!(node instanceof ScalarNode scalar)) {
            throw new OptionError(key + " in " + file + " must be a single value; put a document in quotes.");
        }
        return scalar.isPlain() && scalar.getValue().matches("(?i)null|~") ? "" : scalar.getValue();
    }

    private void readScalar(String key, String value) {
        switch (key) {
            case "" -> {
                if (!value.isEmpty()) {
                    throw new OptionError("The settings file " + file + " must start with a key such as 'net:'.");
                }
            }
            case "sharding.clusterRole" -> addAs(key + "." + choice(key, value, "configsvr", "shardsvr"), key, "true");
            case "security.authorization" ->
                addAs(
                        key + "."
                                + choice(
                                        key,
                                        value.replaceFirst("(?i)^(false|off|no)$", "disabled"),
                                        "enabled",
                                        "disabled"),
                        key,
                        "true");
            case "replication.replSet" -> addAs("replication.replSetName", key, value);
            case "notablescan", "cpu" -> add(table.flag(key).orElseThrow(() -> unknown(key, true)), key, value);
            case "security.javascriptEnabled" -> addAs(key, key, OptionValues.negate(value));
            case "systemLog.destination" -> {
                if (choice(key, value, "file", "syslog").equals("syslog")) {
                    addAs(key + ".syslog", key, "true");
                }
            }
            case "cloud.monitoring.free.state", "operationProfiling.mode" -> {
                if (!value.equalsIgnoreCase("off")) {
                    addAs(key, key, value);
                }
            }
            default -> {
                if (key.startsWith("setParameter.")) {
                    addAs("setParameter", key, key.substring(key.indexOf('.') + 1) + "=" + value);
                } else if (key.startsWith("systemLog.component")) {
                    given.ignored().add(key + " has no effect here: use db.setLogLevel()");
                } else if (!value.isEmpty() || !(table.isSection(key) || key.equals("setParameter"))) {
                    addAs(key, key, value);
                }
            }
        }
    }

    private String choice(String key, String value, String first, String second) {
        if (!value.equalsIgnoreCase(first) && !value.equalsIgnoreCase(second)) {
            throw new OptionError(
                    key + " in " + file + " must be " + first + " or " + second + ", not '" + value + "'.");
        }
        return value.toLowerCase(Locale.ROOT);
    }

    private void addAs(String tableKey, String key, String value) {
        add(table.key(tableKey).orElseThrow(() -> unknown(key, true)), key, value);
    }

    private void add(Option option, String key, String value) {
        String source = key + " in " + file;
        if (value.indexOf('\uFFFD') >= 0) {
            throw new OptionError("The value of " + source + " is not valid UTF-8. Save the file as UTF-8.");
        }
        Optional<String> earlier = given.value(option.flag());
        OptionValues.add(given, option, value, source);
        boolean single = option.takes() != Option.Takes.VALUES && option.treatment() == Option.Treatment.OBEYED;
        if (single && earlier.isPresent() && !earlier.equals(given.value(option.flag()))) {
            String values = option.isSecret() ? "two values" : "both '" + earlier.get() + "' and '" + value + "'";
            throw new OptionError(source + " is set to " + values + ". Remove one.");
        }
    }

    private OptionError unknown(String name, boolean yaml) {
        return new OptionError("Unrecognised key '" + name + "' in " + file + "."
                + table.nearest(name, yaml)
                        .map(known -> " Did you mean " + known + "?")
                        .orElse(""));
    }
}
