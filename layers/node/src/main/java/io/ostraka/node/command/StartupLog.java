package io.ostraka.node.command;

import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Clock;
import java.time.Instant;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** The document of {@code local.startup_log} about this start; earlier ones are not kept. */
final class StartupLog {
    private StartupLog() {}

    static RawDocument of(ProcessInfo process, Clock clock) {
        long started = clock.wallMillis() - (clock.nanos() - process.startedNanos()) / 1_000_000;
        String host = process.host().split(":", 2)[0];
        List<BsonString> arguments =
                process.arguments().stream().map(BsonString::new).toList();
        return RawDocument.of(new BsonDocument("_id", new BsonString(host + "-" + started))
                .append("hostname", new BsonString(process.host()))
                .append("startTime", new BsonDateTime(started))
                .append(
                        "startTimeLocal",
                        new BsonString(Instant.ofEpochMilli(started).toString()))
                .append("cmdLine", process.settings())
                .append("argv", new BsonArray(arguments))
                .append("pid", new BsonInt64(process.pid()))
                .append(
                        "buildinfo",
                        new BsonDocument("version", new BsonString(ProcessInfo.COMPATIBLE_VERSION))
                                .append("gitVersion", new BsonString(process.git()))
                                .append("ostrakaVersion", new BsonString(process.version()))
                                .append("bits", new BsonInt32(64))));
    }
}
