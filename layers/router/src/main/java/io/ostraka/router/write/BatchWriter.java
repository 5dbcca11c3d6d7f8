package io.ostraka.router.write;

import io.ostraka.command.dispatch.RetryLabels;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.transaction.HeldInserts;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.gather.StaleAttempts;
import io.ostraka.router.gather.StaleRetry;
import io.ostraka.router.gather.TargetCounters;
import io.ostraka.router.routing.Routing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.bson.BsonNumber;

/** Sends one write command's statements to their shards until each is done or has failed. One thread, once. */
public final class BatchWriter {

    /** A shard stops at each statement that changes a global index, and the rest are sent again. */
    private static final int INDEXED_RUN_LENGTH = 100;

    private static final int MIN_ROUND_LENGTH = 16;

    private final ClusterServices services;
    private final Namespace namespace;
    private final Statements statements;
    private final boolean ordered;
    private final Operation operation;
    private final BatchResult result;
    private final TreeSet<Integer> pending = new TreeSet<>();
    /** The statements of a {@link Route.UpdateOrUpsert} whose update has matched nothing. */
    private final Set<Integer> unmatched = new HashSet<>();

    private Routing routing;
    private CommandException stale;
    private final StaleAttempts staleAttempts;
    private final ConflictBackoff backoff;
    private final WindowWriter windows;
    private final UpsertedIds upsertedIds;
    private final Map<Integer, CrossShardStatement> crossShard = new HashMap<>();
    private int refreshes;
    /** Whether the statements of an ordered batch need their order only within each shard. */
    private boolean shardsInParallel;
    /** Whether a shard has stopped at a statement that concerns other shards. */
    private boolean shardStopped;

    /** The most statements in the next round of an unordered batch. It is small after a shard has stopped, and then doubles. */
    private int roundLength = Integer.MAX_VALUE;
    /** The value of {@code refreshes} when {@code staleKey} was fetched. */
    private int keyCheckedAt = -1;

    private Optional<CommandException> staleKey = Optional.empty();
    private final Set<ShardId> asked = new HashSet<>();

    /** @param counts whether the answer tells {@code nModified} */
    public BatchWriter(
            ClusterServices services,
            Namespace namespace,
            Statements statements,
            boolean ordered,
            boolean counts,
            Operation operation) {
        this.services = services;
        this.namespace = namespace;
        this.statements = statements;
        this.ordered = ordered;
        this.operation = operation;
        this.result = new BatchResult(counts);
        staleAttempts = new StaleAttempts(operation);
        backoff = new ConflictBackoff(services, namespace, operation);
        windows = new WindowWriter(
                services,
                new WindowWriter.Batch(statements, pending, result, asked),
                ordered,
                this::request,
                operation);
        upsertedIds = new UpsertedIds(services.gather(), statements::upsert, operation);
        for (int i = 0; i < statements.size(); i++) {
            pending.add(i);
        }
    }

    public RawDocument run() {
        operation.writes().declareStatements(statements.size());
        try (backoff) {
            return writeAll();
        }
    }

    /** Like {@link #run}, for statements that are independent unless they write the same document. */
    RawDocument runShardsInParallel() {
        shardsInParallel = true;
        return run();
    }

    private RawDocument writeAll() {
        routing = located(services.cache().get(namespace, operation));
        while (!pending.isEmpty() && !hasAborted()) {
            operation.checkAlive();
            stale = null;
            int before = pending.size();
            if (!writeWindow()) {
                // In a transaction any error discards all inserts, so they need no order between shards.
                if (!ordered || (operation.isInTransaction() && kind() == TargetCounters.Kind.INSERT)) {
                    all(windows.end(routing));
                } else {
                    next(windows.end(routing));
                }
            }
            if (pending.size() < before) {
                backoff.close();
                staleAttempts.reset();
            }
            if (stale != null) {
                refresh();
            }
        }
        services.gather().targets().count(kind(), routing, asked);
        if (ordered && operation.isInTransaction() && kind() == TargetCounters.Kind.INSERT) {
            result.stopAtFirstInsertError();
        }
        return result.toReply();
    }

    private boolean mayWriteEntries() {
        return !routing.globalIndexes().isEmpty()
                || (!routing.idIndexes().isEmpty()
                        && (statements.insertsChosenId() || kind() == TargetCounters.Kind.DELETE));
    }

    private boolean hasAborted() {
        return operation.isInTransaction() && result.hasErrors();
    }

    private boolean writeWindow() {
        try {
            return windows.writeNext(routing, ordered && !shardsInParallel);
        } catch (CommandException unknown) {
            // A write error would claim that the statements after it have not run.
            throw ErrorCode.location(unknown.number(), "%s", unknown.getMessage());
        }
    }

    private TargetCounters.Kind kind() {
        return statements.kind();
    }

    private List<ShardAnswer> ask(List<ShardRequest> requests) {
        requests.forEach(request -> asked.add(request.shard()));
        return services.gather().write(namespace.database(), requests, operation);
    }

    private void refresh() {
        if (!staleAttempts.awaitNext(routing)) {
            if (result.isUntouched()) {
                throw stale;
            }
            pending.forEach(index -> result.error(index, stale));
            pending.clear();
            return;
        }
        routing = located(services.cache().newerThan(routing, operation));
        refreshes++;
    }

    /** A database may be dropped at any time; what makes documents makes it again. */
    private Routing located(Routing found) {
        if (found.isNowhere()) {
            CollectionUuid.checkMissingDatabase(operation, namespace);
        }
        return statements.create() ? services.cache().orCreated(found, operation) : found;
    }

    /** Sends the next run of statements that go to the same shard, or each to one shard if those may work in parallel. */
    private void next(int end) {
        int first = pending.first();
        switch (route(first)) {
            case Route.One one -> {
                Map<ShardId, ShardBatch> run = new LinkedHashMap<>();
                boolean goesOn = add(run, first, one);
                int length = 1;
                for (Integer index = pending.higher(first); index != null && goesOn; index = pending.higher(index)) {
                    goesOn = index < end
                            && ((routing.globalIndexes().isEmpty() && !shardStopped) || length++ < INDEXED_RUN_LENGTH)
                            && route(index) instanceof Route.One more
                            && (shardsInParallel || more.shard().equals(one.shard()))
                            && add(run, index, more);
                }
                send(List.copyOf(run.values()));
            }
            case Route other -> sendAlone(first, other);
        }
    }

    private static boolean add(Map<ShardId, ShardBatch> batches, int index, Route.One route) {
        return batches.computeIfAbsent(route.shard(), ShardBatch::new).add(index, route.statement());
    }

    /**
     * Sends the statements of each shard at once. Even in an unordered batch they keep their order within a shard, as in MongoDB,
     * because applications send several changes of one document.
     */
    private void all(int end) {
        Map<ShardId, ShardBatch> batches = new LinkedHashMap<>();
        int begun = refreshes;
        int left = roundLength;
        roundLength = (int) Math.min(Integer.MAX_VALUE, 2L * roundLength);
        for (Integer index = pending.first();
                index != null && index < end && left-- > 0;
                index = pending.higher(index)) {
            Route route = route(index);
            if (route instanceof Route.One one) {
                if (!add(batches, index, one)) {
                    break;
                }
            } else {
                if (!batches.isEmpty()) {
                    if (!flush(batches, index)) {
                        return;
                    }
                    // The route may come from a read, which must see the earlier statements.
                    route = route(index);
                    if (route instanceof Route.One) {
                        return;
                    }
                }
                sendAlone(index, route);
                return;
            }
            if (refreshes != begun) {
                return; // the batches were made by an older routing than they would be sent with
            }
        }
        var _ = flush(batches, Integer.MAX_VALUE);
    }

    /** Sends the batches, and returns whether the statement at a position is next. */
    private boolean flush(Map<ShardId, ShardBatch> batches, int next) {
        if (!batches.isEmpty()) {
            send(List.copyOf(batches.values()));
            batches.clear();
        }
        return !hasAborted() && pending.lower(next) == null;
    }

    private void sendAlone(int index, Route route) {
        switch (route) {
            case Route.One _ -> throw new IllegalArgumentException("Statements for one shard are sent in batches");
            case Route.Picked picked -> sendSingle(index, picked.shard(), picked.statement(), picked.pick()::fence);
            case Route.Handover(var shard, var document) ->
                sendSingle(index, shard, document, InsertStatements::asUpsert);
            case Route.Multi multi -> sendMulti(index, multi);
            case Route.UpdateOrUpsert both -> updateBeforeUpsert(index, both.update());
            case Route.Nothing _ -> skipUnmatched(index);
            case Route.Again again -> stale = again.stale();
            case Route.Refused refused -> fail(index, refused.error());
        }
    }

    private void updateBeforeUpsert(int index, Route update) {
        long matched = result.matched();
        sendAlone(index, update);
        if (!pending.contains(index) && !result.hasError(index) && result.matched() == matched) {
            unmatched.add(index);
            pending.add(index);
        }
    }

    private void skipUnmatched(int index) {
        operation.writes().markDependsOnOtherShards();
        pending.remove(index);
    }

    private Route route(int index) {
        try {
            Route route = statements.route(index, routing);
            return route instanceof Route.UpdateOrUpsert both && unmatched.contains(index) ? both.upsert() : route;
        } catch (CommandException wrong) {
            CommandException error = confirmKeyError(wrong);
            return StaleRetry.isStale(error) ? new Route.Again(error) : new Route.Refused(error);
        }
    }

    /** Replaces an error that a former shard key may have caused. Asks the config servers once per routing. */
    private CommandException confirmKeyError(CommandException error) {
        if (!StatementRouter.mayBeDueToFormerKey(error)) {
            return error;
        }
        if (keyCheckedAt != refreshes) {
            staleKey = services.cache().staleKeyError(routing, operation);
            keyCheckedAt = refreshes;
        }
        return staleKey.orElse(error);
    }

    private void send(List<ShardBatch> batches) {
        List<ShardRequest> requests = batches.stream().map(this::request).toList();

        List<ShardAnswer> answers = ask(requests);
        for (int i = 0; i < batches.size(); i++) {
            if (answers.get(i) instanceof ShardAnswer.Done done) {
                onReply(batches.get(i), ShardWriteReply.parse(done.reply()), UnaryOperator.identity());
            }
        }
        // After what was done: an error that ends the command must know whether anything was.
        for (int i = 0; i < batches.size(); i++) {
            if (answers.get(i) instanceof ShardAnswer.Failed failed) {
                failed(batches.get(i).indexes(), failed.error(), batches.size());
            }
        }
    }

    private ShardRequest request(ShardBatch batch) {
        return upsertedIds.hold(batch.request(statements.field(), routing, operation), batch.indexes(), routing);
    }

    /** Completes a shard's statements on other shards, and records their results. */
    private void onReply(ShardBatch batch, ShardWriteReply reply, UnaryOperator<ShardRequest> rewrite) {
        List<Integer> indexes = batch.indexes()
                .subList(0, reply.processed().orElse(batch.indexes().size()));
        if (indexes.size() < batch.indexes().size()) {
            shardStopped = true;
            roundLength = MIN_ROUND_LENGTH;
        }
        try {
            if (kind() == TargetCounters.Kind.UPDATE) {
                new CrossShardStatement(services, namespace).complete(reply, operation);
                if (operation.isInTransaction() && reply.errors().isEmpty() && !hasAborted()) {
                    List<Integer> inserted = reply.upserts().stream()
                            .map(upsert -> indexes.get(upsert.position()))
                            .toList();
                    Optional<EntryWriter.Duplicate> duplicate = upsertedIds.checkAfterInsert(inserted, routing);
                    if (duplicate.isPresent()) {
                        fail(duplicate.get().statement(), duplicate.get().error());
                        return;
                    }
                }
            } else if (operation.isInTransaction()) {
                Optional<EntryWriter.Duplicate> duplicate = new EntryWriter(services, namespace, operation)
                        .add(reply, indexes::get)
                        .apply();
                if (duplicate.isPresent()) {
                    fail(duplicate.get().statement(), duplicate.get().error());
                    return;
                }
            } else if (reply.isRetried()
                    && (mayWriteEntries() || !reply.upserts().isEmpty())) {
                // The first attempt wrote global index entries or handed its document over.
                operation.writes().markDependsOnOtherShards();
            }
        } catch (CommandException error) {
            fail(indexes.getLast(), error);
            return;
        }
        result.add(reply, indexes::get);
        Set<Integer> left = new HashSet<>();
        List<ShardBatch> relocations = new ArrayList<>();
        List<Integer> held = new ArrayList<>();
        boolean stopped = false;
        for (ShardWriteReply.WriteError error : reply.errors()) {
            int at = error.position();
            if (StaleRetry.isStale(error.code())) {
                stale = error.toException();
                left.add(indexes.get(at));
            } else if (error.code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD
                    && HeldInserts.isCauseOf(error.toException())) {
                held.add(indexes.get(at));
                left.add(indexes.get(at));
            } else if (error.code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD) {
                relocations.add(batch.only(at));
                shardStopped = true;
                left.add(indexes.get(at));
            } else {
                result.error(indexes.get(at), error.entry());
                stopped = ordered;
            }
            if (ordered) {
                left.addAll(indexes.subList(Math.min(at + (stopped ? 1 : 0), indexes.size()), indexes.size()));
            }
        }
        indexes.stream().filter(index -> !left.contains(index)).forEach(pending::remove);
        if (stopped) {
            pending.clear();
        }
        for (ShardBatch statement : relocations) {
            if (!windows.takesOver(statement.indexes().getFirst(), routing)) {
                relocate(statement, rewrite);
            }
        }
        held.forEach(this::mayInsert);
    }

    /** Looks for the {@code _id} of an upsert that matches nothing. Returns false if it has failed, or must be routed again. */
    private boolean mayInsert(int index) {
        try {
            if (pending.contains(index)) {
                upsertedIds.checkBeforeInsert(index, pending, routing);
            }
            return true;
        } catch (CommandException error) {
            failUnlessStale(index, error);
            return false;
        }
    }

    /** Runs a statement that moves its document or changes a global index. After a conflict the statement stays pending. */
    private void relocate(ShardBatch statement, UnaryOperator<ShardRequest> rewrite) {
        if (statement.first().get("limit") instanceof BsonNumber limit && limit.intValue() == 0) {
            sendMulti(statement.indexes().getFirst(), new Route.Indexed(Set.of(statement.shard()), statement.first()));
            return;
        }
        try {
            crossShard
                    .computeIfAbsent(statement.indexes().getFirst(), _ -> new CrossShardStatement(services, namespace))
                    .runInTransaction(
                            rewrite.apply(statement.request(statements.field(), routing, operation)), operation)
                    .map(ShardWriteReply::parse)
                    .filter(reply -> !reply.isMiss())
                    .ifPresentOrElse(reply -> onReply(statement, reply, rewrite), backoff::pause);
        } catch (CommandException error) {
            fail(statement.indexes().getFirst(), error);
        }
    }

    /** A shard answered with an error alone: it did nothing, or nobody knows. */
    private void failed(List<Integer> indexes, CommandException error, int batches) {
        if (StaleRetry.isStale(error)) {
            stale = error;
            return;
        }
        if (operation.isInTransaction() || batches == 1 && result.isUntouched()) {
            throw error;
        }

        for (int index : indexes) {
            fail(index, error);
            if (ordered) {
                return;
            }
        }
    }

    private void fail(int index, CommandException error) {
        if ((operation.isInTransaction() && RetryLabels.isTransient(error.code())) || operation.repeatsAfter(error)) {
            throw error;
        }
        if (operation.options().txnNumber().isPresent() && RetryLabels.isRetryable(error.code())) {
            // Drivers retry only a failed command. The shard's NoWritesPerformed label does not hold for the whole
            // batch.
            throw ErrorCode.location(error.number(), "%s", error.getMessage());
        }
        result.error(index, error);
        pending.remove(index);
        if (ordered) {
            pending.clear();
        }
    }

    /** Sends a statement while no document can move between its shards. */
    private void sendMulti(int index, Route.Multi route) {
        try (WriteFence fence = new WriteFence(services, routing, operation)) {
            try {
                fence.acquire(route.shards(), route.statement());
                if (!route.isComplete().getAsBoolean()) {
                    return;
                }
            } catch (CommandException error) {
                failUnlessStale(index, error);
                return;
            }
            switch (route) {
                case Route.Many many -> sendToMany(index, many, fence);
                case Route.Indexed indexed -> sendIndexed(index, indexed, fence);
            }
            if (!pending.contains(index) && !result.hasError(index) && !fence.releaseIntact(routing)) {
                fail(
                        index,
                        ErrorCode.QUERY_PLAN_KILLED.because(
                                "The write to %s may have skipped or repeated a document, if its shard key changed while a shard failed over or was unreachable. Check the documents.",
                                namespace));
            }
        }
    }

    private void failUnlessStale(int index, CommandException error) {
        if (StaleRetry.isStale(error)) {
            stale = error;
        } else {
            fail(index, error);
        }
    }

    private void sendIndexed(int index, Route.Indexed route, WriteFence fence) {
        asked.addAll(route.shards());
        try {
            if (new IndexedMultiWrite(services, routing, statements.field(), route.statement(), operation, result::add)
                    .within(fence)
                    .run(route.shards())) {
                pending.remove(index);
                return;
            }
        } catch (CommandException error) {
            failUnlessStale(index, error);
            return;
        }
        // Nothing matches, but a shard must still upsert, or reject an invalid statement.
        if (!mayInsert(index)) {
            return;
        }
        ShardBatch alone = new ShardBatch(route.shards().iterator().next());
        var _ = alone.add(index, route.statement());
        try {
            Optional<RawDocument> reply = new CrossShardStatement(services, namespace)
                    .runInTransaction(alone.request(statements.field(), routing, operation), operation);
            reply.ifPresentOrElse(
                    done -> onReply(alone, ShardWriteReply.parse(done), UnaryOperator.identity()), backoff::pause);
        } catch (CommandException error) {
            fail(index, error);
        }
    }

    private void sendSingle(int index, ShardId shard, RawDocument statement, UnaryOperator<ShardRequest> rewrite) {
        ShardBatch alone = new ShardBatch(shard);
        if (!alone.add(index, statement)) {
            throw new IllegalStateException("a batch takes its first statement");
        }

        ShardAnswer answer = ask(List.of(rewrite.apply(request(alone)))).getFirst();
        switch (answer) {
            case ShardAnswer.Done done -> {
                ShardWriteReply reply = ShardWriteReply.parse(done.reply());
                if (!reply.isMiss() || operation.isInTransaction()) {
                    onReply(alone, reply, rewrite);
                } else {
                    backoff.pause();
                }
            }
            case ShardAnswer.Failed failed -> failed(List.of(index), failed.error(), 1);
        }
    }

    /**
     * Sends one statement to several shards. What a stale shard owned by the table of the time is looked up again and
     * sent, alone and held to these ranges, to whoever owns it now: so each document that stays with its key is reached
     * once, however ranges move meanwhile.
     */
    private void sendToMany(int index, Route.Many many, WriteFence fence) {
        ManyShards todo = ManyShards.of(routing, many);
        boolean begun = false;
        boolean indexed = false;
        StaleAttempts attempts = new StaleAttempts(operation);
        while (true) {
            Set<ShardId> done = new HashSet<>();
            CommandException staleHere = indexed || IndexedMultiWrite.isNeeded(many.statement(), routing, operation)
                    ? finishIndexed(index, todo, fence)
                    : sendRound(index, todo.batches(index), done, fence);
            if (staleHere == null || result.hasError(index)) {
                break;
            }
            if (!attempts.awaitNext(routing)) {
                fail(index, staleHere);
                return;
            }
            if (StaleRetry.isStale(staleHere)) {
                routing = services.cache().newerThan(routing, operation);
                refreshes++;
            } else {
                indexed = true;
            }
            begun |= !done.isEmpty();
            if (!begun && todo.isOfOtherGeneration(routing)) {
                stale = staleHere; // nothing is done: begins anew
                return;
            }
            Optional<ManyShards> left = todo.left(done, routing);
            if (left.isEmpty()) {
                if (begun && todo.isSameCollection(routing)) {
                    fail(index, staleHere); // its documents have another name by now; which were reached is not known
                } else {
                    stale = staleHere; // another collection of this name: begins anew
                }
                return;
            }
            todo = left.get();
        }
        pending.remove(index);
        if (ordered && result.hasError(index)) {
            pending.clear();
        }
    }

    /** Finishes a statement during which a global index was created. Returns the error if the routing is stale, or null. */
    private CommandException finishIndexed(int index, ManyShards todo, WriteFence fence) {
        asked.addAll(todo.ranges().keySet());
        try {
            var _ = new IndexedMultiWrite(
                            services, routing, statements.field(), todo.statement(), operation, result::add)
                    .within(fence)
                    .run(todo.ranges().keySet(), todo.scope());
        } catch (CommandException error) {
            if (StaleRetry.isStale(error)) {
                return error;
            }
            result.error(index, error);
        }
        return null;
    }

    /** Whether a shard has rejected a whole multi-document delete, because its documents have entries in an ID index. */
    private boolean needsTransactions(CommandException error) {
        return error.code() == ErrorCode.WOULD_CHANGE_OWNING_SHARD
                && kind() == TargetCounters.Kind.DELETE
                && !operation.isInTransaction();
    }

    /** Adds the shards that ran the statement to {@code done}. Returns the error of a shard that must get it again, or null. */
    private CommandException sendRound(int index, List<ShardBatch> batches, Set<ShardId> done, WriteFence fence) {
        List<ShardRequest> requests = new ArrayList<>();
        for (ShardBatch batch : batches) {
            fence.failure(batch.shard())
                    .ifPresentOrElse(
                            error -> result.error(index, error),
                            () -> requests.add(fence.cover(batch.request(statements.field(), routing, operation))));
        }
        CommandException staleHere = null;

        EntryWriter entries = new EntryWriter(services, namespace, operation);
        for (ShardAnswer answer : ask(requests)) {
            switch (answer) {
                case ShardAnswer.Done answered -> {
                    ShardWriteReply reply = ShardWriteReply.parse(answered.reply());
                    entries.add(reply);
                    Optional<CommandException> error =
                            reply.errors().stream().findFirst().map(ShardWriteReply.WriteError::toException);
                    if (error.filter(cause -> StaleRetry.isStale(cause) || needsTransactions(cause))
                            .isPresent()) {
                        staleHere = error.get();
                        continue;
                    }
                    result.add(reply, _ -> index);
                    error.ifPresent(cause -> result.error(index, cause));
                    done.add(answered.shard());
                }
                case ShardAnswer.Failed failed -> {
                    if (StaleRetry.isStale(failed.error())) {
                        staleHere = failed.error();
                    } else {
                        result.error(index, failed.error());
                    }
                }
            }
        }
        entries.apply().ifPresent(duplicate -> result.error(index, duplicate.error()));
        return staleHere;
    }
}
