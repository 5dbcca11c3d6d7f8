package io.ostraka.server.options;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/** Formats the effective settings for {@code --outputConfig}, as a YAML configuration file without passwords. */
@NullMarked
final class ConfigPrinter {
    private ConfigPrinter() {}

    static String print(OptionTable table, Given given, ServerSettings settings) {
        Document root = new Document();
        for (String flag : given.flags()) {
            Option option = table.flag(flag).orElseThrow();
            if (option.treatment() == Option.Treatment.OBEYED
                    && (option.takes() != Option.Takes.NOTHING || given.has(flag))) {
                given.values(flag).forEach(value -> putOption(root, option, value));
            }
        }
        putResolved(root, settings);
        DumpSettings style = DumpSettings.builder()
                .setDefaultFlowStyle(FlowStyle.BLOCK)
                .setSplitLines(false)
                .build();
        return settings.withoutEffect().stream()
                        .flatMap(String::lines)
                        .map(line -> "# " + line + "\n")
                        .collect(Collectors.joining())
                + new Dump(style).dumpToString(sorted(root));
    }

    private static void putOption(Document root, Option option, String value) {
        switch (option.flag()) {
            case "configsvr", "shardsvr" -> put(root, "sharding.clusterRole", option.flag());
            case "auth" -> put(root, "security.authorization", "enabled");
            case "noauth" -> put(root, "security.authorization", "disabled");
            case "noscripting" -> put(root, option.key(), false);
            case "tlsOnNormalPorts", "sslOnNormalPorts" -> put(root, "net.tls.mode", "requireTLS");
            case "setParameter" -> {
                String[] assignment = value.split("=", 2);
                section(root, "setParameter").put(assignment[0], typed(assignment[1]));
            }
            default -> {
                if (!option.key().isEmpty()) {
                    put(root, option.key(), option.isSecret() ? SecurityOptions.REDACTED : typed(value));
                }
            }
        }
    }

    /** Adds the settings that have a default, except the cache and oplog sizes, which each start derives from its machine. */
    private static void putResolved(Document root, ServerSettings settings) {
        put(root, "net.bindIp", String.join(",", settings.bindIps()));
        put(root, "net.port", settings.port());
        settings.host().ifPresent(host -> {
            put(root, "host.advertise", host.address());
            put(root, "host.join", host.join());
            // An omitted option stays omitted, because its default would replace the host's stored value.
            if (host.profile().zones() != null) {
                put(root, "host.zones", host.profile().zonesOrDefault());
            }
            if (host.profile().shards() != null) {
                put(root, "host.shards", host.profile().shardsOrDefault());
            }
            if (host.profile().votes() != null) {
                put(root, "host.votes", host.profile().isVoting() ? 1 : 0);
            }
        });
        put(root, "net.maxIncomingConnections", settings.maxConns());
        put(root, "processManagement.fork", settings.fork());
        put(root, "systemLog.logAppend", settings.logappend());
        put(root, "systemLog.logRotate", settings.logRotate());
        put(root, "systemLog.verbosity", settings.verbosity());
        settings.logpath().ifPresent(_ -> put(root, "systemLog.destination", "file"));
        put(root, "operationProfiling.slowOpThresholdMs", settings.slow().millis());
        put(root, "operationProfiling.slowOpSampleRate", settings.slow().sampleRate());
        if (settings.role() != ServerSettings.Role.ROUTER) {
            put(
                    root,
                    "operationProfiling.mode",
                    List.of("off", "slowOp", "all").get(settings.slow().level()));
            put(root, "storage.dbPath", settings.dbpath().toString());
        }
    }

    /** Converts only values that print exactly as they were written. */
    private static Object typed(String value) {
        if (value.equals("true") || value.equals("false")) {
            return Boolean.valueOf(value);
        }
        return value.matches("0|[1-9]\\d{0,17}") ? Long.valueOf(value) : value;
    }

    private static void put(Document parent, String path, Object value) {
        String[] parts = path.split("\\.", 2);
        if (parts.length == 1) {
            parent.put(path, value);
        } else {
            put(section(parent, parts[0]), parts[1], value);
        }
    }

    private static Document section(Document parent, String name) {
        return (Document) parent.computeIfAbsent(name, _ -> new Document());
    }

    private static Map<String, Object> sorted(Document document) {
        Map<String, Object> sorted = new TreeMap<>(document);
        sorted.replaceAll((_, value) -> value instanceof Document section ? sorted(section) : value);
        return sorted;
    }
}
