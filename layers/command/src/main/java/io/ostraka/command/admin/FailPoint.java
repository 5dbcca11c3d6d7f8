package io.ostraka.command.admin;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** One configured fail point: its settings and how often it still fires. Thread-safe. */
@NullMarked
final class FailPoint {
    /** The settings in {@code data}. Each fail point reads those that apply to it. */
    record Settings(
            List<String> commands,
            Optional<String> appName,
            Optional<String> namespace,
            boolean internalCommands,
            long blockMillis,
            boolean closeConnection,
            OptionalLong errorCode,
            Optional<String> errorMessage,
            RawDocument errorExtraInfo,
            Optional<List<String>> errorLabels,
            Optional<RawDocument> writeConcernError) {
        private static final long MAX_BLOCK_MILLIS = 600_000;

        static Settings parse(String name, Fields data) {
            if (name.equals(FailPoints.COMMAND) && !data.has("failCommands")) {
                throw ErrorCode.FAILED_TO_PARSE.because(
                        "failCommand needs 'data.failCommands', an array of command names");
            }
            boolean blocks = data.bool("blockConnection", false);
            OptionalLong millis = data.countLong("blockTimeMS");
            if (blocks && millis.isEmpty()) {
                throw ErrorCode.FAILED_TO_PARSE.because("'blockConnection' needs 'blockTimeMS'");
            }
            boolean write = name.equals(FailPoints.RETRYABLE_WRITE);
            return new Settings(
                    strings(data, "failCommands"),
                    data.string("appName"),
                    data.string("namespace"),
                    data.bool("failInternalCommands", write),
                    blocks ? Math.min(millis.getAsLong(), MAX_BLOCK_MILLIS) : 0,
                    data.bool("closeConnection", write),
                    data.wholeNumber(write ? "failBeforeCommitExceptionCode" : "errorCode"),
                    data.string("errmsg"),
                    data.document("errorExtraInfo").orElse(RawDocument.EMPTY),
                    data.has("errorLabels") ? Optional.of(strings(data, "errorLabels")) : Optional.empty(),
                    data.document("writeConcernError"));
        }

        private static List<String> strings(Fields data, String name) {
            List<BsonValue> values = data.array(name);
            if (!values.stream().allMatch(BsonValue::isString)) {
                throw ErrorCode.FAILED_TO_PARSE.because("'%s' must be an array of strings", name);
            }
            return values.stream().map(value -> value.asString().getValue()).toList();
        }
    }

    private final Settings settings;
    private long skip;
    private long remaining;
    private long fired;

    private FailPoint(Settings settings, long skip, long times) {
        this.settings = settings;
        this.skip = skip;
        remaining = times;
    }

    /** Parses {@code configureFailPoint}. The result is empty if the command turns the fail point off. */
    static Optional<FailPoint> parse(String name, Fields fields) {
        long skip = 0;
        long times = Long.MAX_VALUE;
        switch (fields.requiredValue("mode")) {
            case BsonString mode when mode.getValue().equals("off") -> times = 0;
            case BsonString mode when mode.getValue().equals("alwaysOn") -> {}
            case BsonString mode -> throw ErrorCode.BAD_VALUE.because("unknown mode: %s", mode.getValue());
            case BsonDocument mode
            when mode.isNumber("times") -> times = mode.getNumber("times").longValue();
            case BsonDocument mode
            when mode.isNumber("skip") -> skip = mode.getNumber("skip").longValue();
            default ->
                throw ErrorCode.FAILED_TO_PARSE.because("'mode' must be 'off', 'alwaysOn', {times: n} or {skip: n}");
        }
        if (times <= 0) {
            return Optional.empty();
        }
        Fields data = fields.nested(
                "data", fields.document("data").orElse(RawDocument.EMPTY).compact());
        Settings settings = Settings.parse(name, data);
        data.refuseUnknown();
        return Optional.of(new FailPoint(settings, skip, times));
    }

    Settings settings() {
        return settings;
    }

    synchronized long timesFired() {
        return fired;
    }

    /** Counts a request that reaches the fail point, and returns whether it must fail. */
    synchronized boolean fires(RawDocument request, Client client) {
        boolean selected = (!client.ofCluster() || settings.internalCommands)
                && settings.appName
                        .map(name -> name.equals(applicationName(request, client)))
                        .orElse(true)
                && settings.namespace
                        .map(name -> name.equals(namespace(request)))
                        .orElse(true);
        if (!selected || remaining == 0) {
            return false;
        }
        if (skip > 0) {
            skip--;
            return false;
        }
        remaining--;
        fired++;
        return true;
    }

    private static String applicationName(RawDocument request, Client client) {
        // During the handshake, only the request holds the client's metadata.
        BsonValue metadata =
                client.metadata().isPresent() ? client.metadata().get().toBson() : request.get("client");
        return metadata instanceof BsonDocument known
                        && known.get("application") instanceof BsonDocument application
                        && application.get("name") instanceof BsonString name
                ? name.getValue()
                : "";
    }

    private static String namespace(RawDocument request) {
        String command = String.valueOf(request.firstName());
        String database = request.get("$db") instanceof BsonString name ? name.getValue() : "";
        return request.get(command.equals("getMore") ? "collection" : command) instanceof BsonString collection
                ? database + "." + collection.getValue()
                : database;
    }
}
