package io.ostraka.console;

import io.ostraka.command.dispatch.LocalConnection;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Serves the console's files and the runbooks, and maps {@code /api/NAME} to the read-only command of that name. */
@NullMarked
final class ConsoleRoutes {
    private static final Set<String> COMMANDS = Set.of(
            "clusterOverview",
            "clusterTraffic",
            "clusterResources",
            "clusterOperations",
            "chunkMap",
            "keyHeatMap",
            "broadcastQueries",
            "shardKeyReport",
            "tenantStats");
    private static final Pattern FILE = Pattern.compile("/([a-z-]+|uPlot(?:\\.iife)?\\.min)\\.(html|css|js|svg)");
    private static final Pattern RUNBOOK = Pattern.compile("/runbooks/[a-z-]+\\.md");
    private static final Map<String, String> TYPES =
            Map.of("html", "text/html", "css", "text/css", "js", "text/javascript", "svg", "image/svg+xml");
    private static final String CHART_LIBRARY = "/META-INF/resources/webjars/uplot/1.6.30/dist";
    private static final int TIMEOUT_MILLIS = 120_000;
    private static final Response NOT_FOUND = Response.text(404, "Not found.");

    private ConsoleRoutes() {}

    static Response serve(URI uri, LocalConnection connection) {
        String path = uri.getRawPath();
        if (!path.startsWith("/api/")) {
            return file(path.equals("/") ? "/index.html" : path);
        }
        String name = path.substring("/api/".length());
        if (!COMMANDS.contains(name)) {
            return NOT_FOUND;
        }
        BsonDocument reply = connection.run("admin", command(name, Objects.requireNonNullElse(uri.getRawQuery(), "")));
        reply.remove("$clusterTime");
        return Response.json(reply);
    }

    private static Document command(String name, String query) {
        Document command = new Document(name, 1).append("maxTimeMS", TIMEOUT_MILLIS);
        for (String parameter : query.split("&", -1)) {
            String value = URLDecoder.decode(parameter.substring(parameter.indexOf('=') + 1), StandardCharsets.UTF_8);
            if (parameter.startsWith("ns=")) {
                command.put(name, value);
            } else if (parameter.matches("seconds=\\d{1,9}")) {
                command.put("seconds", Integer.valueOf(value));
            } else if (parameter.matches("(sizes|history)=(true|false)")) {
                command.put(parameter.substring(0, parameter.indexOf('=')), Boolean.valueOf(value));
            } else if (parameter.matches("end=\\d{1,15}")) {
                command.put("end", new BsonDateTime(Long.parseLong(value)));
            } else if (parameter.matches("(min|max)=.{1,20000}")) {
                command.put(parameter.substring(0, parameter.indexOf('=')), bound(value));
            } else if (!parameter.isEmpty()) {
                throw ErrorCode.BAD_VALUE.because(
                        "Invalid query parameter. Expected ns=DB.COLLECTION, seconds=NUMBER, end=MILLISECONDS, min=JSON, max=JSON, sizes=true|false or history=true|false.");
            }
        }
        return command;
    }

    private static BsonDocument bound(String json) {
        try {
            return RawDocument.of(BsonDocument.parse(json)).toBson();
        } catch (RuntimeException | StackOverflowError e) {
            throw ErrorCode.BAD_VALUE.because("min and max must be Extended JSON documents");
        }
    }

    private static Response file(String path) {
        if (RUNBOOK.matcher(path).matches()) {
            return resource("web" + path, "text/plain");
        }
        var name = FILE.matcher(path);
        if (!name.matches()) {
            return NOT_FOUND;
        }
        return resource(
                (path.startsWith("/uPlot") ? CHART_LIBRARY : "web") + path,
                Objects.requireNonNull(TYPES.get(name.group(2))));
    }

    private static Response resource(String name, String type) {
        try (InputStream in = ConsoleRoutes.class.getResourceAsStream(name)) {
            return in == null
                    ? NOT_FOUND
                    : new Response(200, type, new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
