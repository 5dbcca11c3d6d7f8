package io.ostraka.bench.micro;

import io.ostraka.command.dispatch.AccessControl;
import io.ostraka.command.dispatch.Admission;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.Dispatcher;
import io.ostraka.command.dispatch.SlowOperations;
import io.ostraka.command.session.Sessions;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.operation.User;
import io.ostraka.core.time.Clock;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.FrameException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** From bytes to a message, to a command, and back. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(1)
public class WireBench {
    private static final String LSID = "lsid: {id: {$binary: {base64: 'AAECAwQFBgcICQoLDA0ODw==', subType: '04'}}}";

    private final byte[] find = frame("{find: 'users', filter: {_id: 5}, limit: 1, singleBatch: true, " + LSID
            + ", $db: 'test', $clusterTime: {clusterTime: {$timestamp: {t: 1, i: 1}}}}");
    private final Message ping = message("{ping: 1, " + LSID + ", $db: 'admin'}");
    private final Client client = new Client(1, "127.0.0.1:1", Optional.empty(), User.NOBODY, false);
    private final Dispatcher dispatcher = new Dispatcher(
            CommandTable.of(DiagnosticSpecs.PING.handle((_, _) -> new BsonDocument())),
            AccessControl.OPEN,
            new HybridClock(Clock.SYSTEM),
            Clock.SYSTEM,
            new Operations(),
            new SlowOperations(SlowOperations.DEFAULT_MILLIS, () -> 0),
            Admission.standard(),
            new Sessions(Sessions.DEFAULT_MAX, Clock.SYSTEM));

    private static Message message(String json) {
        return new Message(1, 0, 0, RawDocument.of(BsonDocument.parse(json)), Map.of());
    }

    private static byte[] frame(String json) {
        return FrameEncoder.encode(message(json));
    }

    @Benchmark
    public Incoming frameParsed() throws FrameException {
        return FrameDecoder.decode(find);
    }

    @Benchmark
    public RawDocument pingDispatched() {
        return dispatcher.run(ping, client);
    }
}
