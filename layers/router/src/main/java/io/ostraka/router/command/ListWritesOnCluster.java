package io.ostraka.router.command;

import io.ostraka.command.dispatch.DeclaredCommand;
import io.ostraka.command.request.read.ListWritesRequest;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.ShardRequest;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Implements {@link ListWritesRequest listWrites} on every shard, because a range may have been anywhere. Its {@code resume} maps
 * each unfinished shard to its own, which is empty before the shard's first page.
 */
@NullMarked
final class ListWritesOnCluster extends DeclaredCommand<ListWritesRequest> {
    /** Their pages of about 1 MB fit one reply. */
    private static final int SHARDS_AT_ONCE = 12;

    private static final int MAX_REPLY_BYTES = 14 << 20;

    private static final RawDocument FIND_REMOVALS =
            RawDocument.of(BsonDocument.parse("{find: 'changelog', filter: {what: 'removeShard'}}"));

    private final ClusterServices services;

    ListWritesOnCluster(ClusterServices services) {
        super(CatalogSpecs.LIST_WRITES);
        this.services = services;
    }

    @Override
    public RawDocument run(ListWritesRequest request, Operation operation) {
        return request.period()
                .map(period -> page(request, period, operation))
                .orElseGet(() -> reach(request, operation));
    }

    private RawDocument reach(ListWritesRequest request, Operation operation) {
        List<ShardRequest> requests = services.shards().all(operation).stream()
                .map(shard -> ShardRequest.read(shard, request.toRaw()))
                .toList();
        BsonTimestamp start = services.gather().replies(request.database(), requests, operation).stream()
                .map(reply -> reply.toBson().getTimestamp("oplogStart"))
                .max(BsonTimestamp::compareTo)
                .orElseGet(BsonTimestamp::new);
        BsonArray removed = new BsonArray();
        ShardCursor.onConfig(services.config(), "config", FIND_REMOVALS, operation)
                .forEach(operation, raw -> {
                    BsonDocument entry = raw.toBson();
                    removed.add(new BsonDocument(
                                    "shard", entry.getDocument("details").get("shard"))
                            .append("time", entry.get("time")));
                });
        return new RawBuilder()
                .put("oplogStart", start)
                .put("removedShards", removed)
                .build();
    }

    private RawDocument page(ListWritesRequest request, ListWritesRequest.Period asked, Operation operation) {
        // Shards advance their clocks to any time that a router sends.
        ListWritesRequest.Period period = new ListWritesRequest.Period(
                asked.after(),
                Collections.min(
                        List.of(asked.through(), services.gather().times().nextAfterAllWrites(operation))));
        rejectView(request, period.through(), operation);
        Map<ShardId, RawDocument> unfinished = unfinished(request, operation);
        List<ShardRequest> requests = unfinished.entrySet().stream()
                .limit(SHARDS_AT_ONCE)
                .map(shard -> ShardRequest.read(
                        shard.getKey(),
                        request.with(
                                        Optional.of(period),
                                        Optional.of(shard.getValue()).filter(resume -> !resume.isEmpty()))
                                .toRaw()))
                .toList();
        List<RawDocument> pages = services.gather().replies(request.database(), requests, operation);
        RawBuilder reply = new RawBuilder().openArray("writes");
        int writes = 0;
        int examined = 0;
        for (int i = 0;
                i < pages.size() && (writes == 0 || reply.size() + pages.get(i).size() <= MAX_REPLY_BYTES);
                i++) {
            RawDocument page = pages.get(i);
            for (RawCursor write = field(page, "writes").document().cursor(); write.next(); ) {
                reply.value(Integer.toString(writes++), write);
            }
            examined = Math.max(examined, field(page, "examined").int32());
            RawCursor resume = page.find("resume");
            unfinished.compute(requests.get(i).shard(), (_, _) -> resume == null ? null : resume.document());
        }
        reply.close().put("examined", examined);
        if (!unfinished.isEmpty()) {
            reply.openDocument("resume");
            unfinished.forEach((shard, resume) -> reply.put(shard.name(), resume));
            reply.close();
        }
        return reply.build();
    }

    /** Only the primary shard knows a view, and this page may not come from it. It is asked for an empty period. */
    private void rejectView(ListWritesRequest request, BsonTimestamp time, Operation operation) {
        RawDocument empty = request.with(Optional.of(new ListWritesRequest.Period(time, time)), Optional.empty())
                .toRaw();
        request.revealed()
                .flatMap(_ -> services.cache().database(request.database(), operation))
                .ifPresent(database -> services.gather()
                        .replies(request.database(), List.of(ShardRequest.read(database.primary(), empty)), operation));
    }

    private static RawCursor field(RawDocument page, String name) {
        return Objects.requireNonNull(page.find(name));
    }

    private Map<ShardId, RawDocument> unfinished(ListWritesRequest request, Operation operation) {
        Map<ShardId, RawDocument> positions = new LinkedHashMap<>();
        if (request.resume().isEmpty()) {
            services.shards().all(operation).forEach(shard -> positions.put(shard, RawDocument.EMPTY));
            return positions;
        }
        for (RawCursor shard = request.resume().get().cursor(); shard.next(); ) {
            if (!shard.isDocument()) {
                throw ErrorCode.BAD_VALUE.because(
                        "The 'resume' of listWrites must come from a router's previous reply");
            }
            positions.put(new ShardId(shard.name()), shard.document());
        }
        return positions;
    }
}
