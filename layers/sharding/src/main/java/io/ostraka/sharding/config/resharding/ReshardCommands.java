package io.ostraka.sharding.config.resharding;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.request.CollectionUuid;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.GlobalOption;
import io.ostraka.sharding.catalog.LayoutOption;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.catalog.ReshardPlan.Purpose;
import io.ostraka.sharding.catalog.RetainedLayout;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.HashSelection;
import io.ostraka.sharding.protocol.Replies.ReshardingIsOpenReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardingIsOpenRequest;
import io.ostraka.sharding.protocol.TrialRequests.DescribeRequest;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Commands that change a collection's shard key while it stays available; see docs/guides/changing-a-shard-key.md. A repeated request
 * waits for the running operation.
 */
public final class ReshardCommands {
    private final ConfigServices services;
    private final ReshardingOperations copies;
    private final ReversibleResharding reversible;
    private final UniqueIndexes uniqueIndexes;
    private final IdUniqueness uniqueIds;

    public ReshardCommands(
            ConfigServices services, UniqueIndexes uniqueIndexes, IdUniqueness uniqueIds, ReshardingOperations copies) {
        this.uniqueIds = uniqueIds;
        this.services = services;
        this.uniqueIndexes = uniqueIndexes;
        reversible = new ReversibleResharding(services);
        this.copies = copies;
    }

    /** @param body as the client sent it, but for what has no bearing on the result: to know the request again */
    private record Request(
            Namespace namespace,
            ReshardChunks.Wanted wanted,
            boolean simpleCollation,
            boolean force,
            LayoutOption recordLayout,
            OptionalLong reversibleSeconds,
            Optional<ReshardEstimate.Rates> dryRun,
            Optional<GlobalOption> globalUniqueIndexes,
            Optional<Boolean> uniqueIds,
            BsonDocument body) {}

    public List<Command<?>> all() {
        return List.of(
                ShardingSpecs.RESHARD_COLLECTION
                        .forwarded()
                        .withParser(ReshardCommands::request)
                        .handle(this::reshard),
                ShardingSpecs.REVERT_RESHARD_COLLECTION
                        .forwarded()
                        .withParser(fields -> Namespace.parse(fields.ownString()))
                        .handle(reversible::revert),
                ShardingSpecs.FINALIZE_RESHARD_COLLECTION
                        .forwarded()
                        .withParser(fields -> Namespace.parse(fields.ownString()))
                        .handle(reversible::finalizeResharding),
                ShardingSpecs.ABORT_RESHARD_COLLECTION
                        .forwarded()
                        .withParser(fields -> Namespace.parse(fields.ownString()))
                        .handle((namespace, operation) -> {
                            copies.abort(namespace, Purpose.RESHARD, operation);
                            return new BsonDocument();
                        }),
                ShardingSpecs.COMMIT_RESHARD_COLLECTION
                        .forwarded()
                        .withParser(fields -> Namespace.parse(fields.ownString()))
                        .handle((namespace, _) -> {
                            copies.commit(namespace, Purpose.RESHARD);
                            return new BsonDocument();
                        }),
                ShardingSpecs.CLEANUP_RESHARD_COLLECTION
                        .forwarded()
                        .withParser(fields -> Namespace.parse(fields.ownString()))
                        .handle((namespace, _) -> {
                            copies.cleanUp(namespace);
                            return new BsonDocument();
                        }),
                CommandSpec.internal(
                                ReshardingIsOpenRequest.NAME,
                                CommandRequirements.Kind.READ,
                                ReshardingIsOpenRequest::parse)
                        .handle((request, _) ->
                                new ReshardingIsOpenReply(services.reshardings().isOpen(request.plan())).toBson()));
    }

    private static Request request(Fields fields) {
        Namespace namespace = Namespace.parse(fields.ownString());
        if (fields.bool("unique", false)) {
            throw BAD_VALUE.because("A resharded collection cannot have a unique shard key; omit unique");
        }
        Optional<BsonDocument> collation = fields.document("collation").map(found -> found.toBson());
        if (collation.isPresent()
                && !new BsonString("simple").equals(collation.get().get("locale"))) {
            throw BAD_VALUE.because("The collation for reshardCollection must be {locale: 'simple'}");
        }
        CollectionUuid.parse(fields);
        fields.value("reshardingUUID");
        ShardKey key = ShardKey.parse(fields.requiredDocument("key"));
        return new Request(
                namespace,
                ReshardChunks.Wanted.of(fields, key),
                collation.isPresent(),
                fields.bool("forceRedistribution", false),
                LayoutOption.parse(fields),
                ReversibleResharding.parse(fields),
                ReshardEstimate.Rates.parse(fields),
                GlobalOption.ofCommand(fields),
                IdUniqueness.option(fields),
                asked(fields));
    }

    private static BsonDocument asked(Fields fields) {
        BsonDocument asked = new BsonDocument();
        for (String name : List.of(
                "key",
                "numInitialChunks",
                "collation",
                "zones",
                "shardDistribution",
                LayoutOption.FIELD,
                "reversible",
                "reversibleForSeconds",
                "forceRedistribution",
                "reshardingUUID")) {
            Optional<BsonValue> value = fields.value(name);
            value.ifPresent(given -> asked.append(name, given));
        }
        return asked;
    }

    private BsonDocument reshard(Request request, Operation operation) {

        Namespace namespace = request.namespace();
        CollectionRow row = services.lookup().sharded(namespace, operation);
        Optional<BsonDocument> ended = request.dryRun().isPresent()
                ? Optional.empty()
                : copies.joinRunning(namespace, request.body(), operation);
        if (ended.isPresent()) {
            return retainedLayout(namespace);
        }
        uniqueIds.check(request.uniqueIds(), namespace, row.isTimeSeries());
        boolean sameKey = row.key().pattern().equals(request.wanted().key().pattern());
        request.globalUniqueIndexes().ifPresent(option -> option.check(services.catalog(), namespace));
        if (request.wanted().zones().filter(zones -> !zones.isEmpty()).isPresent()
                && request.globalUniqueIndexes()
                        .or(row::globalUniqueIndexes)
                        .filter(option -> option.zone().isEmpty())
                        .isPresent()) {
            throw GlobalOption.zoneRequired(namespace);
        }
        if (sameKey && !request.force() && request.recordLayout().isSatisfiedBy(row.key())) {
            if (request.dryRun().isEmpty() && request.globalUniqueIndexes().isPresent()) {
                var _ = uniqueIndexes.convert(
                        row, row.key(), request.globalUniqueIndexes().get(), operation);
            }
            if (request.dryRun().isEmpty()) {
                applyUniqueIds(row, request.uniqueIds(), operation);
            }
            return request.dryRun()
                    .map(new ReshardEstimate(row.key(), List.of())::toBson)
                    .orElseGet(BsonDocument::new);
        }
        // The present key may have defaults, which another one does not take over.

        ShardKey key =
                sameKey ? row.key() : HashSelection.forCopy(request.wanted().key());
        LayoutOption option = request.recordLayout();
        ReshardChunks.Wanted wanted =
                request.wanted().by(option.restrict(option.applyTo(key), namespace, row.isTimeSeries(), false));
        ReshardingOperations.Layout layout = layout(row, wanted, request.simpleCollation(), operation);
        Optional<GlobalOption> setting = request.globalUniqueIndexes().or(row::globalUniqueIndexes);
        Function<CollectionRow, ReshardPlan> planner = current -> {
            ReshardPlan plan = copies.plan(current, layout);
            return request.reversibleSeconds().isPresent()
                    ? reversible.addReversal(
                            plan, current, request.reversibleSeconds().getAsLong())
                    : plan;
        };
        if (request.dryRun().isPresent()) {
            ReshardPlan plan = planner.apply(row);
            boolean converts = setting.isPresent() && uniqueIndexes.needConversion(row, plan.key(), operation);
            return new ReshardDryRun(services, plan, converts, operation)
                    .run(request.dryRun().get());
        }
        convertIndexes(layout, row, setting, operation);
        var _ = withUniqueIds(
                layout, row, request.uniqueIds(), operation, () -> copies.run(row, planner, request.body(), operation));
        return retainedLayout(namespace);
    }

    /** Applies {@code uniqueIds}, if it was given, to a collection that keeps its key. */
    public void applyUniqueIds(CollectionRow row, Optional<Boolean> option, Operation operation) {
        uniqueIds.check(option, row.namespace(), row.isTimeSeries());
        if (option.isPresent()) {
            var _ = uniqueIds.apply(row, row.key(), option, operation);
        }
    }

    /** Runs a resharding once the collection has the ID index that its new key needs. */
    private BsonDocument withUniqueIds(
            ReshardingOperations.Layout layout,
            CollectionRow row,
            Optional<Boolean> option,
            Operation operation,
            Supplier<BsonDocument> resharding) {
        if (uniqueIds.wouldChange(row, layout.key(), option)) {
            checkAcceptable(services.lookup().sharded(row.namespace(), operation), layout, false, operation);
        }
        var _ = uniqueIds.apply(row, layout.key(), option, operation);
        try {
            return resharding.get();
        } catch (CommandException error) {
            operation.checkAlive();
            uniqueIds.release(row.namespace());
            throw error;
        }
    }

    /** A request that would be rejected must change no index. */
    private void checkAcceptable(
            CollectionRow row, ReshardingOperations.Layout layout, boolean converts, Operation operation) {
        ColocationGroup.reject(services.catalog(), row.namespace(), "reshard or unshard");
        BsonDocument describe = new DescribeRequest(copies.plan(row, layout), converts).toBson();
        services.changes()
                .owners(row.namespace(), row.generation())
                .forEach(shard -> services.shards().call(shard, describe, operation.deadline()));
    }

    /** Makes the unique indexes global that the new key requires, while the present key still enforces them. */
    private void convertIndexes(
            ReshardingOperations.Layout layout,
            CollectionRow row,
            Optional<GlobalOption> setting,
            Operation operation) {
        if (setting.isEmpty()) {
            return;
        }
        ReshardPlan plan = copies.plan(row, layout);
        boolean converts = uniqueIndexes.needConversion(row, plan.key(), operation);
        if (!converts && setting.equals(row.globalUniqueIndexes())) {
            return;
        }
        checkAcceptable(row, layout, converts, operation);
        var _ = uniqueIndexes.convert(row, plan.key(), setting.get(), operation);
    }

    private BsonDocument retainedLayout(Namespace namespace) {
        return services.catalog()
                .collection(namespace)
                .flatMap(RetainedLayout::of)
                .map(RetainedLayout::toBson)
                .orElseGet(BsonDocument::new);
    }

    /** @param body what was asked for: who asks for the same again waits for the end */
    public BsonDocument reshard(
            CollectionRow row,
            ReshardChunks.Wanted wanted,
            boolean simpleCollation,
            Optional<Boolean> option,
            BsonDocument body,
            Operation operation) {
        uniqueIds.check(option, row.namespace(), row.isTimeSeries());
        ReshardingOperations.Layout layout = layout(row, wanted, simpleCollation, operation);
        convertIndexes(layout, row, row.globalUniqueIndexes(), operation);
        return withUniqueIds(layout, row, option, operation, () -> copies.run(row, layout, body, operation));
    }

    private ReshardingOperations.Layout layout(
            CollectionRow row, ReshardChunks.Wanted wanted, boolean simpleCollation, Operation operation) {
        ReshardChunks chunks = new ReshardChunks(services, row, wanted, operation);
        return new ReshardingOperations.Layout(
                wanted.key(), chunks.parts(operation), chunks.zoneRows(), simpleCollation, Purpose.RESHARD);
    }
}
