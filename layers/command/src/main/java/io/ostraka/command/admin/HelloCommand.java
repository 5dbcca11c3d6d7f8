package io.ostraka.command.admin;

import static io.ostraka.core.error.ErrorCode.HELLO_AWAIT_NEGATIVE;
import static io.ostraka.core.error.ErrorCode.HELLO_AWAIT_WITHOUT_TOPOLOGY_VERSION;
import static io.ostraka.core.error.ErrorCode.HELLO_TOPOLOGY_VERSION_WITHOUT_AWAIT;
import static io.ostraka.core.error.ErrorCode.IDL_FAILED_TO_PARSE;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.RequestLimits;
import io.ostraka.command.session.Sessions;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.message.Compressor;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;

/**
 * Implements {@code hello} and {@code isMaster}.
 *
 * <pre>{ hello: 1, helloOk: b?, loadBalanced: b?, client: {…}?, compression: [name]?, topologyVersion: {…}?, maxAwaitTimeMS: n? }</pre>
 *
 * Given the current topology version, it waits for a change or for {@code maxAwaitTimeMS}. The connection handles
 * streaming.
 */
final class HelloCommand extends DeclaredCommand<HelloCommand.Request> {
    private static final long LONGEST_WAIT_MILLIS = 600_000;

    /** The arguments; {@code await} is present for an awaitable hello. */
    record Request(boolean helloOk, boolean loadBalanced, List<BsonValue> compression, Optional<Await> await) {}

    record Await(ObjectId processId, long counter, long millis) {}

    private final boolean legacy;
    private final Role role;
    private final Topology topology;
    private final Sessions sessions;
    private final Clock clock;

    HelloCommand(boolean legacy, Role role, Topology topology, Sessions sessions, Clock clock) {
        super((legacy ? DiagnosticSpecs.IS_MASTER : DiagnosticSpecs.HELLO).withParser(HelloCommand::parseRequest));
        this.legacy = legacy;
        this.role = role;
        this.topology = topology;
        this.sessions = sessions;
        this.clock = clock;
    }

    private static Request parseRequest(Fields fields) {
        fields.ignoreUnknown(); // newer clients introduce themselves with fields not known here
        return new Request(
                fields.bool("helloOk", false),
                fields.bool("loadBalanced", false),
                fields.array("compression"),
                await(fields));
    }

    private static Optional<Await> await(Fields fields) {
        Optional<RawDocument> version = fields.document("topologyVersion");
        OptionalLong millis = fields.wholeNumber("maxAwaitTimeMS");
        if (version.isEmpty() && millis.isEmpty()) {
            return Optional.empty();
        }
        if (version.isEmpty()) {
            throw HELLO_AWAIT_WITHOUT_TOPOLOGY_VERSION.because(
                    "A request with 'maxAwaitTimeMS' must include a 'topologyVersion'");
        }
        if (millis.isEmpty()) {
            throw HELLO_TOPOLOGY_VERSION_WITHOUT_AWAIT.because(
                    "A request with a 'topologyVersion' must include 'maxAwaitTimeMS'");
        }
        if (millis.getAsLong() < 0) {
            throw HELLO_AWAIT_NEGATIVE.because("'maxAwaitTimeMS' must be a non-negative integer");
        }
        if (!(version.get().get("processId") instanceof BsonObjectId process)
                || !(version.get().get("counter") instanceof BsonInt64 counter)) {
            throw IDL_FAILED_TO_PARSE.because("'topologyVersion' needs a 'processId' and a 'counter'");
        }
        return Optional.of(
                new Await(process.getValue(), counter.getValue(), Math.min(millis.getAsLong(), LONGEST_WAIT_MILLIS)));
    }

    @Override
    public RawDocument run(Request request, Operation operation) {
        request.await()
                .filter(await -> topology.isOf(await.processId()))
                .ifPresent(await -> topology.awaitOther(await.counter(), await.millis(), operation));
        BsonDocument version =
                topology.version(); // Read before the role, so that a concurrent change is reported again.
        BsonDocument reply = new BsonDocument();
        if (request.helloOk()) {
            operation.client().connection().markHelloOk();
            reply.append("helloOk", BsonBoolean.TRUE);
        }
        boolean writable = role.isWritable();
        topology.told(version, writable);
        reply.append(legacy ? "ismaster" : "isWritablePrimary", BsonBoolean.valueOf(writable));
        reply.append("topologyVersion", version);
        if (operation.client().connection().negotiateLoadBalancing(request.loadBalanced())) {
            reply.append("serviceId", version.get("processId"));
        }
        reply.putAll(role.helloFields(
                operation.client().ofCluster()
                        ? ""
                        : operation.client().connection().serverName()));
        reply.append("maxBsonObjectSize", new BsonInt32(RequestLimits.DOCUMENT_BYTES))
                .append("maxMessageSizeBytes", new BsonInt32(RequestLimits.MESSAGE_BYTES))
                .append("maxWriteBatchSize", new BsonInt32(RequestLimits.WRITE_BATCH))
                .append("localTime", new BsonDateTime(clock.wallMillis()))
                .append("logicalSessionTimeoutMinutes", new BsonInt32((int)
                        sessions.timeout().toMinutes()))
                .append("connectionId", operation.client().shownConnectionId())
                .append("minWireVersion", new BsonInt32(0))
                .append("maxWireVersion", new BsonInt32(ProcessInfo.MAX_WIRE_VERSION))
                .append("readOnly", BsonBoolean.FALSE);
        BsonArray agreed = agreed(request.compression());
        if (!agreed.isEmpty()) {
            reply.append("compression", agreed);
        }
        return RawDocument.of(reply);
    }

    private static BsonArray agreed(List<BsonValue> wanted) {
        BsonArray agreed = new BsonArray();
        for (BsonValue word : wanted) {
            if (word instanceof BsonString known
                    && Compressor.named(known.getValue()).isPresent()) {
                agreed.add(known);
            }
        }
        return agreed;
    }
}
