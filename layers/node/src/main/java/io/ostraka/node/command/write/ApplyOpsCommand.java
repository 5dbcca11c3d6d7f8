package io.ostraka.node.command.write;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.spec.CrudSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.command.collection.CreateCommand;
import io.ostraka.node.view.Snapshots;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.BsonBinary;
import org.bson.BsonString;

/**
 * Implements {@code applyOps} by running each oplog entry as a client command. mongorestore uses it to replay the
 * oplog and preserve UUIDs.
 *
 * <pre>{ applyOps: [ { op: "i" | "u" | "d" | "c" | "n", ns, o, o2?, ui? }, … ] }  →  { applied, results: [ true, … ] }</pre>
 */
public final class ApplyOpsCommand extends DeclaredCommand<List<RawDocument>> {
    private static final int MAX_RUN = 1_000;

    private record Statement(String command, Namespace namespace, RawDocument body) {}

    private final Snapshots snapshots;
    private final CreateCommand create;
    private final InsertCommand insert;
    private final Map<String, Command<?>> commands = new HashMap<>();

    public ApplyOpsCommand(Snapshots snapshots, CreateCommand create, List<Command<?>> commands) {
        super(CrudSpecs.APPLY_OPS.withParser(ApplyOpsCommand::parseRequest));
        this.create = create;
        this.snapshots = snapshots;
        commands.forEach(each -> this.commands.put(each.name(), each));
        insert = commands.stream()
                .filter(InsertCommand.class::isInstance)
                .map(InsertCommand.class::cast)
                .findFirst()
                .orElseThrow();
    }

    private static List<RawDocument> parseRequest(Fields fields) {
        if (fields.bool("alwaysUpsert", false)) {
            throw ErrorCode.NOT_IMPLEMENTED.because("applyOps does not support 'alwaysUpsert'");
        }
        IgnoredOptions.accept(fields, "oplogApplicationMode");
        IgnoredOptions.accept(fields, "allowAtomic");
        return fields.requiredDocuments("applyOps").stream()
                .filter(entry -> !new BsonString("n").equals(entry.get("op")))
                .toList();
    }

    @Override
    public RawDocument run(List<RawDocument> entries, Operation operation) {
        AtomicInteger done = new AtomicInteger();
        try {
            while (done.get() < entries.size()) {
                operation.checkAlive();
                List<Statement> run = statementsFrom(entries, done.get());
                if (run.isEmpty()) {
                    apply(new Fields("applyOps", "admin", entries.get(done.get()), Map.of()), operation);
                } else {
                    String command = run.getFirst().command();
                    new ReplayedWrites(commands, operation)
                            .write(
                                    command,
                                    run.getFirst().namespace(),
                                    command + "s",
                                    run.stream().map(Statement::body).toList(),
                                    done::addAndGet);
                }
                done.addAndGet(Math.max(1, run.size()));
            }
        } catch (CommandException e) {
            throw e.with(results(done.get() + 1, done.get()).toBson());
        }
        return results(entries.size(), entries.size());
    }

    /** Returns the next entries that one command can apply, so that they share a disk sync. */
    private List<Statement> statementsFrom(List<RawDocument> entries, int first) {
        List<Statement> run = new ArrayList<>();
        for (RawDocument entry : entries.subList(first, Math.min(entries.size(), first + MAX_RUN))) {
            Optional<Statement> next = statement(entry)
                    .filter(each -> run.isEmpty()
                            || (each.command().equals(run.getFirst().command())
                                    && each.namespace().equals(run.getFirst().namespace())));
            if (next.isEmpty()) {
                break;
            }
            run.add(next.get());
        }
        return run;
    }

    /** Returns empty unless the entry is a valid write to an ordinary collection. */
    private Optional<Statement> statement(RawDocument entry) {
        Fields fields = new Fields("applyOps", "admin", entry, Map.of());
        try {
            Namespace namespace = Namespace.parse(fields.requiredString("ns"));
            RawDocument object = fields.requiredDocument("o");
            RawCursor id = object.find("_id");
            if (namespace.collection().startsWith("system.")) {
                return Optional.empty();
            }
            return switch (fields.requiredString("op")) {
                case "i" ->
                    Optional.ofNullable(id)
                            .map(key -> new Statement(
                                    "update",
                                    namespace,
                                    ReplayedWrites.updateStatement(
                                            new RawBuilder().element(key).build(), object)));
                case "u" ->
                    Optional.of(new Statement(
                            "update",
                            namespace,
                            ReplayedWrites.updateStatement(fields.requiredDocument("o2"), object)));
                case "d" -> Optional.of(new Statement("delete", namespace, ReplayedWrites.deleteStatement(object)));
                default -> Optional.empty();
            };
        } catch (CommandException reportedInItsTurn) {
            return Optional.empty();
        }
    }

    /** As in MongoDB, {@code applied} includes the entry that failed. */
    private static RawDocument results(int attempted, int succeeded) {
        RawBuilder reply = new RawBuilder().put("applied", attempted).openArray("results");
        for (int i = 0; i < attempted; i++) {
            reply.put(Integer.toString(i), i < succeeded);
        }
        return reply.close().build();
    }

    private void apply(Fields entry, Operation operation) {
        String kind = entry.requiredString("op");
        String name = entry.requiredString("ns");
        RawDocument object = entry.requiredDocument("o");
        ReplayedWrites writes = new ReplayedWrites(commands, operation);
        ReplayedDdl ddl = new ReplayedDdl(snapshots, create, writes, name.substring(0, Math.max(0, name.indexOf('.'))));
        if (kind.equals("c")) {
            ddl.command(object.toBson(), Optional.ofNullable(entry.raw("ui")).map(ApplyOpsCommand::uuid));
            return;
        }
        Namespace namespace = Namespace.parse(name);
        boolean ofViews = namespace.collection().equals(ReplayedDdl.VIEWS);
        Optional<BucketReplay> buckets = Buckets.of(snapshots.catalog(), namespace)
                .map(found -> new BucketReplay(
                        found,
                        insert.restoredBuckets(found),
                        writes,
                        operation.deadline().clock().wallMillis()));
        switch (kind) {
            case "i" -> {
                if (ofViews) {
                    ddl.putView(object, object);
                } else {
                    buckets.ifPresentOrElse(replay -> replay.insert(object), () -> writes.upsert(namespace, object));
                }
            }
            case "u" -> {
                RawDocument which = entry.requiredDocument("o2");
                if (ofViews) {
                    ddl.putView(which, object);
                } else {
                    buckets.ifPresentOrElse(
                            replay -> replay.update(which, object), () -> writes.update(namespace, which, object));
                }
            }
            case "d" -> {
                if (ofViews) {
                    ddl.deleteView(object);
                } else {
                    buckets.ifPresentOrElse(
                            replay -> replay.delete(object, entry.document("o2")),
                            () -> writes.delete(namespace, List.of(object)));
                }
            }
            default -> throw ErrorCode.BAD_VALUE.because("applyOps: 'op' must be i, u, d, c or n, not '%s'", kind);
        }
    }

    private static UUID uuid(RawCursor value) {
        if (!(value.value() instanceof BsonBinary binary) || binary.getData().length != 16) {
            throw ErrorCode.INVALID_UUID.because("The 'ui' of an oplog entry must be a UUID");
        }
        ByteBuffer bytes = ByteBuffer.wrap(binary.getData());
        return new UUID(bytes.getLong(), bytes.getLong());
    }
}
