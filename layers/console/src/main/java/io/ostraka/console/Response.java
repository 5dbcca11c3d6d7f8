package io.ostraka.console;

import com.sun.net.httpserver.HttpExchange;
import io.ostraka.core.error.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** An HTTP response. */
@NullMarked
record Response(int status, String type, String body) {
    private static final JsonWriterSettings JSON = JsonWriterSettings.builder()
            .dateTimeConverter((millis, writer) -> writer.writeNumber(millis.toString()))
            .build();
    private static final Map<String, String> SECURITY_HEADERS = Map.of(
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                    + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
            "Cross-Origin-Resource-Policy",
            "same-origin",
            "X-Content-Type-Options",
            "nosniff",
            "Referrer-Policy",
            "no-referrer",
            "Cache-Control",
            "no-store");

    static Response text(int status, String message) {
        return new Response(status, "text/plain", message + "\n");
    }

    static Response json(BsonDocument reply) {
        return new Response(200, "application/json", reply.toJson(JSON));
    }

    static Response of(CommandException error) {
        int status = switch (error.code()) {
            case AUTHENTICATION_FAILED -> 401;
            case UNAUTHORIZED -> 403;
            case NAMESPACE_NOT_FOUND, NAMESPACE_NOT_SHARDED -> 404;
            case BAD_VALUE,
                    TYPE_MISMATCH,
                    INVALID_NAMESPACE,
                    IDL_UNKNOWN_FIELD,
                    ILLEGAL_OPERATION,
                    COMMAND_NOT_SUPPORTED_ON_VIEW -> 400;
            default -> 503;
        };
        return text(status, String.valueOf(error.getMessage()));
    }

    void send(HttpExchange exchange) throws IOException {
        var headers = exchange.getResponseHeaders();
        SECURITY_HEADERS.forEach(headers::set);
        headers.set("Content-Type", type + "; charset=utf-8");
        if (status == 401) {
            headers.set("WWW-Authenticate", "Basic realm=\"Ostraka\", charset=\"UTF-8\"");
        } else if (status == 405) {
            headers.set("Allow", "GET, HEAD");
        }
        if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.sendResponseHeaders(status, -1);
            return;
        }
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }
}
