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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonString;

/**
 * Implements {@code applyOps} by running each oplog entry as a client command. mongorestore uses it to replay the
 * oplog and preserve UUIDs.
 *
 * <pre>{ applyOps: [ { op: "i" | "u" | "d" | "c" | "n", ns, o, o2?, ui? }, … ] }  →  { applied, results: [ true, … ] }</pre>
 */
public final class ApplyOpsCommand extends DeclaredCommand<List<RawDocument>> {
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
        for (int i = 0; i < entries.size(); i++) {
            try {
                operation.checkAlive();
                apply(new Fields("applyOps", "admin", entries.get(i), Map.of()), operation);
            } catch (CommandException e) {
                throw e.with(results(i + 1, i).toBson());
            }
        }
        return results(entries.size(), entries.size());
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
