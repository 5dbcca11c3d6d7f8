package io.ostraka.command.request.write;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.UNAUTHORIZED;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.request.QueryableEncryption;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonBinary;

/**
 * The arguments of {@code bulkWrite}.
 *
 * @param errorsOnly whether results of successful operations are omitted
 * @param leadingOnly whether a router wants only those first operations run that can share a disk sync
 */
public record BulkWriteRequest(
        List<Op> ops,
        boolean ordered,
        boolean errorsOnly,
        Bypass bypass,
        Optional<RawDocument> let,
        OptionalInt batchSize,
        Map<Namespace, UUID> collectionUuids,
        boolean leadingOnly) {
    /** The namespace of the result cursor. */
    public static final String NAMESPACE = "admin.$cmd.bulkWrite";

    private static final String LEADING_ONLY = "$leadingOnly";

    /** An operation type, with its command and statement field. */
    public enum Kind {
        INSERT("insert", "documents"),
        UPDATE("update", "updates"),
        DELETE("delete", "deletes");

        private final String command;
        private final String field;

        Kind(String command, String field) {
            this.command = command;
            this.field = field;
        }

        public String command() {
            return command;
        }

        public String field() {
            return field;
        }
    }

    /** One operation, as a statement of its command and as the client sent it. */
    public record Op(Kind kind, Namespace namespace, RawDocument statement, RawDocument sent) {}

    /** Operations that run as one command, with their indexes in the request. */
    public record Run(List<Integer> indexes, Kind kind, Namespace namespace, List<RawDocument> statements) {}

    public BulkWriteRequest {
        ops = List.copyOf(ops);
    }

    public static BulkWriteRequest parse(Fields fields) {
        if (!fields.database().equals("admin")) {
            throw UNAUTHORIZED.because("bulkWrite may only be run against the admin database.");
        }
        Map<Namespace, UUID> uuids = new HashMap<>();
        List<Namespace> namespaces = namespaces(fields, uuids);
        List<RawDocument> sent = fields.requiredDocuments("ops");
        Batches.check("bulkWrite", "ops", sent);
        List<Op> ops = new ArrayList<>();
        for (RawDocument op : sent) {
            ops.add(op(fields.nested("ops", op), op, namespaces, ops.size()));
        }
        BulkWriteRequest request = new BulkWriteRequest(
                ops,
                fields.bool("ordered", true),
                fields.bool("errorsOnly", false),
                Bypass.parse(fields),
                fields.document("let"),
                batchSize(fields),
                uuids,
                fields.has("shardVersion") && fields.bool(LEADING_ONLY, false));
        if (fields.has("txnNumber") && !fields.has("autocommit")) {
            request.refuseMany();
        }
        return request;
    }

    private static OptionalInt batchSize(Fields fields) {
        Optional<RawDocument> cursor = fields.document("cursor");
        if (cursor.isEmpty()) {
            return OptionalInt.empty();
        }
        Fields options = fields.nested("cursor", cursor.get());
        OptionalInt size = options.count("batchSize");
        options.refuseUnknown();
        return size;
    }

    /** Rejects multi-document operations in a retryable write, since a retry could match other documents. */
    private void refuseMany() {
        for (Op op : ops) {
            RawCursor multi = op.statement.find("multi");
            RawCursor limit = op.statement.find("limit");
            boolean many = multi != null && multi.value().equals(org.bson.BsonBoolean.TRUE)
                    || limit != null && limit.int32() == 0;
            if (many) {
                throw INVALID_OPTIONS.because("Cannot use retryable writes with multi=true");
            }
        }
    }

    private static List<Namespace> namespaces(Fields fields, Map<Namespace, UUID> uuids) {
        Set<Namespace> namespaces = new LinkedHashSet<>();
        for (RawDocument info : fields.requiredDocuments("nsInfo")) {
            Fields named = fields.nested("nsInfo", info);
            Namespace namespace = Namespace.parse(named.requiredString("ns"));
            CollectionUuid.parse(named).ifPresent(uuid -> uuids.put(namespace, uuid));
            QueryableEncryption.refuse(named, "encryptionInformation");
            IgnoredOptions.accept(named, "shardVersion");
            IgnoredOptions.accept(named, "databaseVersion");
            IgnoredOptions.accept(named, "isTimeseriesNamespace");
            named.refuseUnknown();
            if (!namespaces.add(namespace)) {
                throw BAD_VALUE.because("BulkWrite nsInfo has duplicate entry of namespace %s", namespace);
            }
        }
        return List.copyOf(namespaces);
    }

    private static Op op(Fields fields, RawDocument op, List<Namespace> namespaces, int place) {
        String name = String.valueOf(op.firstName());
        Kind kind = switch (name) {
            case "insert" -> Kind.INSERT;
            case "update" -> Kind.UPDATE;
            case "delete" -> Kind.DELETE;
            default ->
                throw ErrorCode.IDL_UNKNOWN_FIELD.because(
                        "BSON field 'bulkWrite.ops' entry %d must start with 'insert', 'update' or 'delete', not '%s'",
                        place, name);
        };
        long which = fields.wholeNumber(name, -1);
        if (which < 0 || which >= namespaces.size()) {
            throw BAD_VALUE.because("BulkWrite ops entry %d has an invalid nsInfo index.", place);
        }
        RawDocument statement = switch (kind) {
            case INSERT -> fields.requiredDocument("document");
            case UPDATE -> update(fields);
            case DELETE -> delete(fields);
        };
        fields.refuseUnknown();
        return new Op(kind, namespaces.get((int) which), statement, op);
    }

    private static RawDocument update(Fields fields) {
        RawBuilder statement = new RawBuilder().put("q", fields.requiredDocument("filter"));
        statement.put("u", fields.requiredValue("updateMods"));
        return copied(
                        statement.put("multi", fields.bool("multi", false)).put("upsert", fields.bool("upsert", false)),
                        fields,
                        Map.of(
                                "arrayFilters", "arrayFilters",
                                "hint", "hint",
                                "collation", "collation",
                                "constants", "c",
                                "sort", "sort",
                                "upsertSupplied", "upsertSupplied"))
                .build();
    }

    private static RawDocument delete(Fields fields) {
        RawBuilder statement = new RawBuilder()
                .put("q", fields.requiredDocument("filter"))
                .put("limit", fields.bool("multi", false) ? 0 : 1);
        return copied(statement, fields, Map.of("hint", "hint", "collation", "collation"))
                .build();
    }

    private static RawBuilder copied(RawBuilder statement, Fields fields, Map<String, String> names) {
        names.forEach((name, inStatement) -> {
            RawCursor value = fields.raw(name);
            if (value != null) {
                statement.value(inStatement, value);
            }
        });
        return statement;
    }

    /**
     * Groups consecutive inserts into one collection. With {@code errorsOnly}, it groups updates and deletes too.
     *
     * @param stopsAtError whether operations on other collections also end a run. Each collection keeps its order anyway.
     */
    public List<Run> runs(boolean stopsAtError) {
        List<Run> runs = new ArrayList<>();
        Map<Namespace, Run> latest = new HashMap<>();
        for (int i = 0; i < ops.size(); i++) {
            Op op = ops.get(i);
            Run last = stopsAtError && i > 0 ? runs.getLast() : latest.get(op.namespace);
            boolean together = last != null
                    && last.kind == op.kind
                    && last.namespace.equals(op.namespace)
                    && (op.kind == Kind.INSERT || errorsOnly);
            if (!together) {
                last = new Run(new ArrayList<>(), op.kind, op.namespace, new ArrayList<>());
                runs.add(last);
                latest.put(op.namespace, last);
            }
            last.indexes.add(i);
            last.statements.add(op.statement);
        }
        return runs;
    }

    /** The command of a run, without its statements. */
    public RawDocument words(Run run) {
        RawBuilder words = new RawBuilder()
                .put(run.kind.command(), run.namespace.collection())
                .put("ordered", ordered);
        if (run.kind != Kind.DELETE) {
            bypass.addTo(words);
        }
        if (run.kind != Kind.INSERT) {
            let.ifPresent(variables -> words.put("let", variables));
        }
        if (collectionUuids.containsKey(run.namespace)) {
            words.put(CollectionUuid.FIELD, new BsonBinary(collectionUuids.get(run.namespace)));
        }
        return words.build();
    }

    /** Returns the arguments of a run's command, with this body. */
    public static Fields fields(Run run, RawDocument body) {
        return new Fields(run.kind.command(), run.namespace.database(), body, Map.of(run.kind.field(), run.statements));
    }

    /** Returns the body of a {@link #leadingOnly} request for one collection. It still needs the shard's version. */
    public RawBuilder forShard(Namespace namespace) {
        RawBuilder command = new RawBuilder()
                .put("bulkWrite", 1)
                .openArray("nsInfo")
                .openDocument("0")
                .put("ns", namespace.toString())
                .close()
                .close()
                .put(LEADING_ONLY, true);
        bypass.addTo(command);
        let.ifPresent(variables -> command.put("let", variables));
        return command;
    }

    /** Returns an operation for the request of {@link #forShard}. */
    public RawDocument opForShard(int index) {
        Op op = ops.get(index);
        RawBuilder copy = new RawBuilder(op.sent.size()).put(op.kind.command(), 0);
        RawCursor field = op.sent.cursor();
        for (var _ = field.next(); field.next(); ) {
            copy.element(field);
        }
        return copy.build();
    }
}
