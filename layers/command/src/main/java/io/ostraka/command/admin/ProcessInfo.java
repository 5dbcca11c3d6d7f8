package io.ostraka.command.admin;

import java.util.List;
import org.bson.BsonDocument;

/**
 * Immutable facts about the process.
 *
 * @param host the advertised host and port
 * @param name {@code mongod} or {@code mongos}
 * @param version Ostraka's version
 * @param git the source commit, or "unknown"
 * @param settings the parsed options for {@code getCmdLineOpts}
 */
public record ProcessInfo(
        String host,
        String name,
        String version,
        String git,
        long pid,
        long startedNanos,
        List<String> arguments,
        BsonDocument settings) {
    /** The version of MongoDB whose behaviour clients may expect. */
    public static final String COMPATIBLE_VERSION = "8.0.16";

    /** The wire version of MongoDB 8.0. */
    public static final int MAX_WIRE_VERSION = 25;

    public ProcessInfo {
        arguments = List.copyOf(arguments);
    }
}
