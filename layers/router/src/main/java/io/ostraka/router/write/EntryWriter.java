package io.ostraka.router.write;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.transaction.EntryChanges;
import io.ostraka.command.transaction.GlobalIndexRequests.CreateEntriesRequest;
import io.ostraka.command.transaction.GlobalIndexRequests.WriteEntriesRequest;
import io.ostraka.command.transaction.ParticipantReply;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.query.index.DuplicateKeys;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.routing.Routing;
import io.ostraka.router.transaction.RoutedTransaction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Applies the entry changes in shards' replies to the global indexes, in the same transaction. Single use. */
@NullMarked
final class EntryWriter {
    private static final int REQUEST_BYTES = 8 << 20;
    private static final long CREATE_TIMEOUT_MILLIS = 20_000;
    /** The heap that one entry takes on the router and in its shard's transaction, besides its keys. */
    private static final long ENTRY_HEAP_BYTES = 2_000;

    /** A DuplicateKey error, and the client's statement that caused it. */
    record Duplicate(int statement, CommandException error) {}

    private record Pending(EntryChanges.Change change, int statement) {}

    private record Rejected(GlobalIndex index, EntryChanges.Change change) {}

    private final ClusterServices services;
    private final Namespace namespace;
    private final Operation operation;
    private final Map<GlobalIndex, List<Pending>> pending = new LinkedHashMap<>();
    private final NavigableMap<Integer, Rejected> rejections = new TreeMap<>();
    private int groups;
    private boolean idRejected;

    EntryWriter(ClusterServices services, Namespace namespace, Operation operation) {
        this.services = services;
        this.namespace = namespace;
        this.operation = operation;
    }

    /** Adds a reply's changes. {@code statementAt} maps a position in the shard's request to the client's statement. */
    EntryWriter add(ShardWriteReply reply, IntUnaryOperator statementAt) {
        for (EntryChanges group :
                reply.participant().map(ParticipantReply::entryChanges).orElse(List.of())) {
            List<Pending> changes = pending.computeIfAbsent(group.index(), _ -> new ArrayList<>());
            group.changes()
                    .forEach(change -> changes.add(new Pending(change, statementAt.applyAsInt(change.position()))));
            groups++;
        }
        return this;
    }

    EntryWriter add(ShardWriteReply reply) {
        return add(reply, _ -> 0);
    }

    void applyOrThrow() {
        apply().ifPresent(found -> {
            throw found.error();
        });
    }

    /** Returns the earliest duplicate that it has found, after which the transaction cannot commit. */
    Optional<Duplicate> apply() {
        if (groups == 0) {
            return Optional.empty();
        }
        RoutedTransaction transaction = services.gather().transactions().get(operation);
        if (!transaction.hasFailed()) {
            holdMemory();
            pending.forEach((index, changes) -> write(index, changes, transaction));
            transaction.entriesApplied(rejections.isEmpty() ? groups : 0);
        }
        return rejections.isEmpty() ? Optional.empty() : Optional.of(duplicate(rejections.firstEntry()));
    }

    /** Returns the duplicates that {@link #apply} has found, in the order of their statements. */
    List<Duplicate> duplicates() {
        return rejections.entrySet().stream().map(this::duplicate).toList();
    }

    private Duplicate duplicate(Map.Entry<Integer, Rejected> rejection) {
        return new Duplicate(rejection.getKey(), duplicateKey(rejection.getValue().index, rejection.getValue().change));
    }

    /** Returns the statements that have changed an entry after an earlier statement did. Call it after {@link #apply}. */
    Set<Integer> statementsThatRepeatKeys() {
        Set<Integer> repeating = new HashSet<>();
        for (List<Pending> changes : pending.values()) {
            Set<BsonValue> ids = new HashSet<>();
            for (Pending each : changes) {
                if (!ids.add(each.change.entry().id())) {
                    repeating.add(each.statement);
                }
            }
        }
        return repeating;
    }

    /** Covers the shards' memory too, or large statements together would fill that and all fail halfway. */
    private void holdMemory() {
        long bytes = pending.values().stream()
                .flatMap(List::stream)
                .mapToLong(each -> each.change.bytes() + ENTRY_HEAP_BYTES)
                .sum();
        MemoryAccount memory = operation.memory();
        memory.hold(MemoryUse.INDEX_ENTRIES, Math.min(bytes, memory.pool().capacity()));
    }

    /** A shard can abort an internal transaction when it rejects an {@code _id}. A further request would look like a conflict. */
    private boolean mayHaveAborted(RoutedTransaction transaction) {
        return idRejected && transaction.isInternal();
    }

    private void write(GlobalIndex index, List<Pending> changes, RoutedTransaction transaction) {
        changes.sort(Comparator.comparingInt(Pending::statement).thenComparing(each -> each.change.kind()));
        if (mayHaveAborted(transaction) || (index.isIdIndex() && isMove(changes))) {
            return;
        }
        Routing routing = routing(index);
        RoutingTable table = routing.table().orElseThrow(() -> conflict(index));
        for (Iterator<Pending> remaining = changes.iterator(); remaining.hasNext() && !mayHaveAborted(transaction); ) {
            Map<ShardId, List<Pending>> byShard = new TreeMap<>();
            for (int bytes = 0; bytes < REQUEST_BYTES && remaining.hasNext(); ) {
                Pending next = remaining.next();
                bytes += next.change.bytes();
                byShard.computeIfAbsent(
                                table.ownerOf(
                                        table.key().keyOf(next.change.entry().toRaw())),
                                _ -> new ArrayList<>())
                        .add(next);
            }
            send(index, routing, byShard);
        }
    }

    /** Whether sorted changes add the very entries that they remove, as when a document moves to another shard. */
    private static boolean isMove(List<Pending> changes) {
        int half = changes.size() / 2;
        return changes.size() == 2 * half
                && IntStream.range(0, half).allMatch(i -> {
                    EntryChanges.Change removed = changes.get(i).change;
                    EntryChanges.Change added = changes.get(half + i).change;
                    return removed.kind() == EntryChanges.Kind.REMOVE
                            && added.kind() == EntryChanges.Kind.ADD
                            && removed.entry().document() == 0
                            && removed.entry().equals(added.entry());
                });
    }

    /** Returns the routing of an index's entries. Those of an ID index get their collection on first use. */
    private Routing routing(GlobalIndex index) {
        try {
            Routing routing = services.cache().get(index.entries(), operation);
            if (routing.table().isPresent()) {
                return routing;
            }
            if (index.isIdIndex()) {
                RawDocument create = new CreateEntriesRequest(namespace, index.entries()).toRaw();
                var _ = services.config()
                        .run(
                                "admin",
                                create,
                                true,
                                operation.task(
                                        CreateEntriesRequest.NAME,
                                        operation.deadline().atMost(CREATE_TIMEOUT_MILLIS)));
            }
            return services.cache().latest(index.entries(), operation);
        } catch (CommandException error) {
            operation.checkAlive();
            throw unavailable(
                    index,
                    error.code() == ErrorCode.MAX_TIME_MS_EXPIRED
                            ? ErrorCode.EXCEEDED_TIME_LIMIT.because(
                                    "A shard or the config servers did not reply in time")
                            : error);
        }
    }

    /** Explains why a write needs a server that does not hold its document. */
    private CommandException unavailable(GlobalIndex index, CommandException cause) {
        return index.isIdIndex() && (RetryLabels.isResumable(cause.code()) || RetryLabels.isRetryable(cause.code()))
                ? ErrorCode.location(
                        cause.number(),
                        "Cannot keep _id unique in %s, because a server that tracks its values is unavailable: %s. ObjectIds and UUIDs do not need it. %s",
                        namespace,
                        String.valueOf(cause.getMessage()),
                        IdHash.optOut(namespace))
                : cause;
    }

    private void send(GlobalIndex index, Routing routing, Map<ShardId, List<Pending>> byShard) {
        List<ShardRequest> requests = new ArrayList<>();
        byShard.forEach((shard, changes) -> {
            WriteEntriesRequest request = new WriteEntriesRequest(
                    index.entries(),
                    changes.stream()
                            .map(each -> new WriteEntriesRequest.Write(each.change.kind(), each.change.entry()))
                            .toList());
            requests.add(new ShardRequest(
                    shard, routing.addVersions(request.toBuilder(), shard).build(), request.sequences(), false));
        });
        for (ShardAnswer answer : services.gather().ask(index.entries().database(), requests, operation)) {
            if (answer instanceof ShardAnswer.Failed failed && StaleRetry.isStale(failed.error())) {
                // A caller that saw StaleConfig would repeat the statement, which has already run.
                var _ = services.cache().newerThan(routing, operation);
                throw conflict(index);
            }
            if (answer instanceof ShardAnswer.Failed failed) {
                throw unavailable(index, failed.error());
            }
            for (BsonValue position :
                    answer.replyOrThrow().get(WriteEntriesRequest.DUPLICATES).asArray()) {
                Pending rejected = Objects.requireNonNull(byShard.get(answer.shard()))
                        .get(position.asInt32().getValue());
                if (rejected.change.kind() == EntryChanges.Kind.ENSURE && keepsDuplicates(index)) {
                    continue;
                }
                idRejected |= index.isIdIndex();
                rejections.putIfAbsent(rejected.statement, new Rejected(index, rejected.change));
            }
        }
    }

    /** With {@code prepareUnique}, the duplicates that a build finds may stay. */
    private static boolean keepsDuplicates(GlobalIndex index) {
        return IndexDefinition.parse(index.spec()).uniqueness() == IndexDefinition.Uniqueness.PREPARED;
    }

    private CommandException duplicateKey(GlobalIndex index, EntryChanges.Change change) {
        IndexDefinition definition = IndexDefinition.parse(index.spec());
        CommandException error = DuplicateKeys.error(namespace, definition, change.key());
        // The document's own shard has accepted this _id, so MongoDB would have too. A build explains its own errors.
        if (index.isIdIndex() && change.kind() == EntryChanges.Kind.ADD) {
            return repeatedId(namespace, index, change.key());
        }
        return definition.uniqueness() != IndexDefinition.Uniqueness.NONE || definition.isId()
                ? error
                : ErrorCode.DUPLICATE_KEY
                        .because(
                                "%s. Two documents with this key have the same _id, which a global index cannot hold.",
                                error.getMessage())
                        .with(error.extra());
    }

    static CommandException repeatedId(Namespace namespace, GlobalIndex idIndex, KeyString id) {
        CommandException error = DuplicateKeys.error(namespace, IndexDefinition.parse(idIndex.spec()), id);
        return error.withMessage(error.getMessage() + ". Another shard has this _id. " + IdHash.optOut(namespace));
    }

    private CommandException conflict(GlobalIndex index) {
        return ErrorCode.MIGRATION_CONFLICT.because(
                "Global index %s of %s is being migrated, created or dropped. Retry the transaction.",
                index.isIdIndex() ? "_id_" : index.name(), namespace);
    }
}
