package io.ostraka.command.dispatch;

import io.ostraka.core.bson.Counts;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** How often each kind of command ran, as {@code serverStatus.opcounters} shows. Thread-safe. */
public final class OpCounters {
    private final LongAdder insert = new LongAdder();
    private final LongAdder query = new LongAdder();
    private final LongAdder update = new LongAdder();
    private final LongAdder delete = new LongAdder();
    private final LongAdder getmore = new LongAdder();
    private final LongAdder command = new LongAdder();
    private final LongAdder internalErrors = new LongAdder();
    private final LongAdder userErrors = new LongAdder();
    private final Map<String, Outcomes> commands = new ConcurrentHashMap<>();
    private final Usage usage = new Usage();
    private final WorkCounters work = new WorkCounters();
    private final TenantUsage tenants = new TenantUsage();

    private record Outcomes(LongAdder total, LongAdder failed) {}

    /** Counts and latencies per collection. */
    public Usage usage() {
        return usage;
    }

    public TenantUsage tenants() {
        return tenants;
    }

    public WorkCounters work() {
        return work;
    }

    private Outcomes outcomes(String name) {
        Outcomes outcomes = commands.get(name);
        return outcomes == null
                ? commands.computeIfAbsent(name, _ -> new Outcomes(new LongAdder(), new LongAdder()))
                : outcomes;
    }

    /** Records that a counted command failed. */
    void failed(String name) {
        outcomes(name).failed().increment();
    }

    /** {@code serverStatus.metrics.commands}: {@code {find: {failed, total}, …}}. */
    public BsonDocument ofCommands() {
        BsonDocument all = new BsonDocument();
        new TreeMap<>(commands)
                .forEach((name, outcomes) -> all.append(
                        name,
                        new BsonDocument(
                                        "failed",
                                        new BsonInt64(outcomes.failed().sum()))
                                .append("total", new BsonInt64(outcomes.total().sum()))));
        return all;
    }

    void count(String name, Fields fields) {
        outcomes(name).total().increment();
        switch (name) {
            case "insert" -> insert.add(size(fields, "documents"));
            case "update" -> update.add(size(fields, "updates"));
            case "delete" -> delete.add(size(fields, "deletes"));
            case "find" -> query.increment();
            case "getMore" -> getmore.increment();
            default -> command.increment();
        }
    }

    private static int size(Fields fields, String name) {
        return fields.documents(name).map(java.util.List::size).orElse(1);
    }

    public BsonDocument toBson() {
        return new BsonDocument("insert", new BsonInt64(insert.sum()))
                .append("query", new BsonInt64(query.sum()))
                .append("update", new BsonInt64(update.sum()))
                .append("delete", new BsonInt64(delete.sum()))
                .append("getmore", new BsonInt64(getmore.sum()))
                .append("command", new BsonInt64(command.sum()));
    }

    /** Counts an error reply. An internal error is a bug in the server. */
    void countError(CommandException error) {
        work.failed(error);
        (error.code() == ErrorCode.INTERNAL_ERROR ? internalErrors : userErrors).increment();
    }

    /** No error is of the kinds {@code warning}, {@code msg} and {@code tripwire}, and 64-bit counters do not roll over. */
    public BsonDocument asserts() {
        return new BsonDocument("regular", Counts.of(internalErrors.sum()))
                .append("warning", Counts.of(0))
                .append("msg", Counts.of(0))
                .append("user", Counts.of(userErrors.sum()))
                .append("tripwire", Counts.of(0))
                .append("rollovers", Counts.of(0));
    }
}
