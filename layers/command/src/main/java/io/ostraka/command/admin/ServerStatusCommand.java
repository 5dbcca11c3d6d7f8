package io.ostraka.command.admin;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * {@code serverStatus}: numbers about the process, in sections.
 *
 * <pre>{ serverStatus: 1, section: 0|1, … }  →  { host, version, process, pid, uptime…, section: {…}, … }</pre>
 *
 * A section named with zero or false is left out. Unknown names are ignored.
 */
final class ServerStatusCommand extends DeclaredCommand<ServerStatusCommand.Request> {
    record Request(java.util.Set<String> left, boolean histograms) {}

    private final ProcessInfo process;
    private final Clock clock;
    private final Map<String, Supplier<? extends BsonValue>> sections;
    private final Supplier<BsonDocument> latencyHistograms;

    ServerStatusCommand(
            ProcessInfo process,
            Clock clock,
            Map<String, Supplier<? extends BsonValue>> sections,
            Supplier<BsonDocument> latencyHistograms) {
        super(DiagnosticSpecs.SERVER_STATUS.withParser(ServerStatusCommand::parseRequest));
        this.process = process;
        this.clock = clock;
        this.latencyHistograms = latencyHistograms;
        this.sections = new LinkedHashMap<>(sections);
    }

    private static Request parseRequest(Fields fields) {
        fields.ignoreUnknown();
        java.util.Set<String> left = new java.util.HashSet<>();
        RawCursor cursor = fields.body().cursor();
        cursor.next();
        while (cursor.next()) {
            boolean off = cursor.isNumber() && cursor.value().asNumber().doubleValue() == 0
                    || cursor.value().equals(BsonBoolean.FALSE);
            if (off) {
                left.add(cursor.name());
            }
        }
        return new Request(
                left,
                fields.body().get("opLatencies") instanceof BsonDocument options
                        && fields.nested("opLatencies", RawDocument.of(options)).bool("histograms", false));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        long millis = (clock.nanos() - process.startedNanos()) / 1_000_000;
        RawBuilder reply = new RawBuilder(4096)
                .put("host", process.host())
                .put("version", ProcessInfo.COMPATIBLE_VERSION)
                .put("process", process.name())
                .put("pid", process.pid())
                .put("uptime", new BsonDouble(millis / 1000))
                .put("uptimeMillis", new BsonInt64(millis))
                .put("uptimeEstimate", new BsonInt64(millis / 1000))
                .put("localTime", new BsonDateTime(clock.wallMillis()));
        sections.forEach((name, section) -> {
            if (!request.left().contains(name)) {
                BsonValue numbers =
                        request.histograms() && name.equals("opLatencies") ? latencyHistograms.get() : section.get();
                if (name.equals("health") && !operation.client().permit().mayListOperations()) {
                    numbers.asDocument().remove(Health.CAUSES);
                }
                boolean none = numbers.isDocument()
                        && numbers.asDocument().isEmpty(); // Some sections exist only on a primary.
                if (!none) {
                    reply.put(name, numbers);
                }
            }
        });
        return reply.build();
    }

    /** The {@code ostraka} section, with the actual version. */
    static BsonDocument ostraka(ProcessInfo process) {
        return new BsonDocument("version", new BsonString(process.version()))
                .append("git", new BsonString(process.git()));
    }
}
