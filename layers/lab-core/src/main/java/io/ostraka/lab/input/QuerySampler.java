package io.ostraka.lab.input;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.Query;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Samples one collection's queries from log entries, profiler entries, sampled queries and command documents. */
@NullMarked
public final class QuerySampler {
    private static final int MAX_QUERIES = 50_000;
    private static final long MAX_BYTES = 24L << 20;
    private static final int MAX_CONNECTIONS = 100_000;
    private static final BsonString EMPTY = new BsonString("");
    private static final List<String> QUERY_COMMANDS = List.of(
            "find",
            "aggregate",
            "count",
            "distinct",
            "findAndModify",
            "findandmodify",
            "update",
            "delete",
            "bulkWrite");
    private static final Set<String> OTHER_COMMAND_FIELDS =
            Set.of("$db", "insert", "getMore", "killCursors", "explain", "createIndexes", "ping", "hello");
    private static final Set<String> TOOLS = Set.of("ostraka lab", "mongodump", "mongoexport");

    private final NamespaceSelector selector;
    private final Diagnostics diagnostics;
    /** Connections that have logged a write statement. MongoDB then logs the enclosing command too. */
    private final Set<String> loggedStatements = new HashSet<>();

    private Reservoir<Query> reservoir = new Reservoir<>(MAX_QUERIES, MAX_BYTES);
    private long records;
    private long accepted;
    private long otherCollections;
    private long incomplete;
    private long fastestMillis = Long.MAX_VALUE;

    public QuerySampler(NamespaceSelector selector, Diagnostics diagnostics) {
        this.selector = selector;
        this.diagnostics = diagnostics;
    }

    public void add(BsonDocument record) {
        if (record.isString("msg")) {
            if (text(record, "msg").equals("Slow query")) {
                addLogEntry(record);
            }
        } else if (QUERY_COMMANDS.contains(text(record, "cmdName"))) {
            addCommand(text(record, "cmdName"), text(record, "ns"), record.getDocument("cmd"), false);
        } else if (record.containsKey("command") || (record.isString("op") && record.isString("ns"))) {
            addOperation(record, typeOf(record, "op"), false);
        } else if (!commandName(record).isEmpty()) {
            addCommand(commandName(record), "", record, false);
        } else if (Collections.disjoint(record.keySet(), OTHER_COMMAND_FIELDS)) {
            throw new IllegalArgumentException(
                    "not a log entry or a command, such as {find: \"orders\", filter: {...}}");
        }
        records++;
    }

    private void addLogEntry(BsonDocument entry) {
        BsonDocument operation = entry.getDocument("attr");
        String type = typeOf(operation, "type");
        if (isStatement(type)) {
            if (loggedStatements.size() < MAX_CONNECTIONS) {
                loggedStatements.add(text(entry, "ctx"));
            }
        } else if (loggedStatements.remove(text(entry, "ctx"))
                && text(operation, "ns").endsWith(".$cmd")) {
            return;
        }
        addOperation(
                operation,
                type,
                entry.getDocument("truncated", new BsonDocument()).containsKey("command"));
    }

    /** Returns an operation's type. MongoDB does not label the statements of a {@code bulkWrite} by their kind. */
    private static String typeOf(BsonDocument operation, String field) {
        if (operation.get("command") instanceof BsonDocument command
                && (command.isNumber("update") || command.isNumber("delete"))) {
            return command.isNumber("update") ? "update" : "remove";
        }
        return text(operation, field);
    }

    private static boolean isStatement(String type) {
        return type.equals("update") || type.equals("remove");
    }

    private void addOperation(BsonDocument operation, String type, boolean truncated) {
        if (TOOLS.contains(text(operation, "appName")) || type.equals("insert")) {
            return;
        }
        BsonValue logged = operation.get("command", new BsonDocument());
        // Ostraka logs the command as a string, and only its name and size if it is long.
        if (logged instanceof BsonString string && !string.getValue().startsWith("{")) {
            incomplete += QUERY_COMMANDS.stream().anyMatch(string.getValue()::startsWith) ? 1 : 0;
            return;
        }
        BsonDocument command =
                logged instanceof BsonString string ? ShellJson.parse(string.getValue()) : logged.asDocument();
        String namespace = text(operation, "ns");
        long before = accepted;
        if (command.containsKey("$truncated")) {
            incomplete += selects(namespace) ? 1 : 0;
        } else if (isStatement(type) && (command.containsKey("q") || command.containsKey("filter"))) {
            addStatement(type.equals("update") ? "update" : "delete", namespace, command, command, truncated);
        } else {
            String name = commandName(command);
            boolean withoutStatements =
                    (name.equals("update") || name.equals("delete")) && !command.containsKey(name + "s");
            addCommand(name, namespace, command, truncated || withoutStatements);
        }
        if (accepted > before
                && operation.get("durationMillis", operation.get("millis")) instanceof BsonNumber millis) {
            fastestMillis = Math.min(fastestMillis, millis.longValue());
        }
    }

    private void addCommand(String name, String loggedNamespace, BsonDocument command, boolean truncated) {
        String database = loggedNamespace.isEmpty() ? text(command, "$db") : databaseOf(loggedNamespace);
        String namespace = command.isString(name) ? database + "." + text(command, name) : loggedNamespace;
        if (name.equals("bulkWrite")) {
            addBulkWrite(command, truncated);
        } else if (!truncated && (name.equals("update") || name.equals("delete"))) {
            command.getArray(name + "s")
                    .forEach(statement -> addStatement(name, namespace, statement.asDocument(), command, false));
        } else if (QUERY_COMMANDS.contains(name)) {
            addStatement(name.equals("findandmodify") ? "findAndModify" : name, namespace, command, command, truncated);
        }
    }

    private void addBulkWrite(BsonDocument command, boolean truncated) {
        BsonArray namespaces = command.getArray("nsInfo", new BsonArray());
        for (BsonValue value : command.getArray("ops", new BsonArray())) {
            BsonDocument statement = value.asDocument();
            if (!statement.containsKey("insert")) {
                String name = statement.containsKey("update") ? "update" : "delete";
                int index = statement.getNumber(name).intValue();
                if (index < 0 || index >= namespaces.size()) {
                    throw new IllegalArgumentException("bulkWrite has no nsInfo entry " + index);
                }
                addStatement(name, text(namespaces.get(index).asDocument(), "ns"), statement, command, truncated);
            }
        }
    }

    private void addStatement(
            String name, String namespace, BsonDocument statement, BsonDocument command, boolean truncated) {
        if (!selects(namespace)) {
            otherCollections++;
        } else if (truncated) {
            incomplete++;
        } else {
            QueryParser.parse(name, statement, command.getDocument("let", new BsonDocument()))
                    .ifPresent(query ->
                            reservoir.add(query, RawDocument.of(statement).size()));
            accepted++;
        }
    }

    private boolean selects(String namespace) {
        NamespaceSelector.Decision decision =
                selector.offer(databaseOf(namespace), namespace.substring(namespace.indexOf('.') + 1));
        if (decision == NamespaceSelector.Decision.RESTART) {
            otherCollections += total();
            fastestMillis = Long.MAX_VALUE;
            reservoir = new Reservoir<>(MAX_QUERIES, MAX_BYTES);
        }
        return decision != NamespaceSelector.Decision.IGNORE;
    }

    /** Finds the command name in any position, because JSON tools may reorder fields. */
    private static String commandName(BsonDocument command) {
        return QUERY_COMMANDS.stream()
                .filter(name -> name.equals("bulkWrite")
                        ? command.containsKey(name)
                        : command.isString(name) && !text(command, name).isEmpty())
                .findFirst()
                .orElse("");
    }

    private static String databaseOf(String namespace) {
        return namespace.substring(0, Math.max(0, namespace.indexOf('.')));
    }

    private static String text(BsonDocument document, String field) {
        return document.getString(field, EMPTY).getValue();
    }

    public long total() {
        return reservoir.seen();
    }

    long records() {
        return records;
    }

    List<Query> finish() {
        if (fastestMillis != Long.MAX_VALUE) {
            diagnostics.note(
                    "The queries come from a slow-query log or the profiler, and the fastest took " + fastestMillis
                            + " ms. Unless every operation was recorded, this sample is biased against fast queries; configureQueryAnalyzer samples without that bias.");
        }
        if (incomplete > 0) {
            diagnostics.note("Operations left out because the server logged them incompletely: "
                    + Formats.count(incomplete) + ".");
        }
        if (otherCollections > 0) {
            diagnostics.note(
                    "Queries ignored because they use other collections: " + Formats.count(otherCollections) + ".");
        }
        return reservoir.values();
    }
}
