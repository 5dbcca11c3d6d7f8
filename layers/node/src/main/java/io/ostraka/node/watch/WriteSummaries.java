package io.ostraka.node.watch;

import io.ostraka.command.request.read.ListWritesRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.WriteId;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.change.OplogRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Counts the writes of each command and of each run of single writes, and lists DDL operations. Not thread-safe. */
@NullMarked
final class WriteSummaries implements WritePage {
    /** With the longest namespaces, this many summaries fill a page. */
    private static final int MAX_SUMMARIES = MAX_BYTES / 700;

    private static final Map<String, String> OPERATIONS = Map.of(
            "create", "create",
            "createIndexes", "createIndexes",
            "collMod", "modify",
            "shardCollection", "shardCollection",
            "dropIndexes", "dropIndexes",
            "drop", "drop",
            "dropDatabase", "dropDatabase",
            "renameCollection", "rename");

    private record Key(Namespace namespace, String type, Optional<WriteId> id) {}

    private static final class Summary {
        private final Key key;
        private final long first;
        private long last;
        private long count;
        private long unconfirmed;

        Summary(Key key, long first) {
            this.key = key;
            this.first = first;
        }

        RawDocument toRaw() {
            RawBuilder summary = begin(key.type(), key.namespace().toString(), first, last);
            key.id().ifPresent(id -> summary.put("writeId", new BsonBinary(id.toBytes())));
            return summary.put("count", count).put("unconfirmed", unconfirmed).build();
        }
    }

    private final ListWritesRequest request;
    private final WriteFilter filter;
    private final Map<Key, Summary> open = new HashMap<>();
    private final List<RawDocument> finished = new ArrayList<>();

    WriteSummaries(ListWritesRequest request, WriteFilter filter) {
        this.request = request;
        this.filter = filter;
    }

    @Override
    public boolean add(EventLog.Entry entry) {
        if (open.size() + finished.size() >= MAX_SUMMARIES) {
            return false;
        }
        OplogRow row = entry.row();
        if (row.header().documentKey().isEmpty()) {
            operation(row).ifPresent(finished::add);
        } else if (request.concerns(row.header().namespace())) {
            addWrite(row);
        }
        return true;
    }

    /** A command's times include its writes outside the filter, so that they bound it on every shard. */
    private void addWrite(OplogRow row) {
        WriteFilter.Match match = filter.test(row);
        Optional<WriteId> id = row.header().writeId();
        if (match == WriteFilter.Match.NO && id.isEmpty()) {
            return;
        }
        Key key = new Key(row.header().namespace(), ChangeEvents.typeOfWrite(row.header()), id);
        Summary summary = open.get(key);
        if (summary != null
                && id.isEmpty()
                && !ListWritesRequest.isWithinPause(new BsonTimestamp(summary.last), new BsonTimestamp(row.time()))) {
            finished.add(summary.toRaw());
            summary = null;
        }
        if (summary == null) {
            summary = new Summary(key, row.time());
            open.put(key, summary);
        }
        summary.last = row.time();
        summary.count += match == WriteFilter.Match.NO ? 0 : 1;
        summary.unconfirmed += match == WriteFilter.Match.MAYBE ? 1 : 0;
    }

    private Optional<RawDocument> operation(OplogRow row) {
        RawDocument command = row.header().command().orElse(RawDocument.EMPTY);
        String type = OPERATIONS.get(String.valueOf(command.firstName()));
        Namespace namespace = row.header().namespace();
        // Anyone who may append a note to the oplog chooses its fields.
        if (type == null || (row.header().kind() == OplogRow.Kind.NOOP) != type.equals("shardCollection")) {
            return Optional.empty();
        }
        if (type.equals("dropDatabase")) {
            return namespace.database().equals(request.database())
                    ? Optional.of(begin(type, namespace.database(), row.time(), row.time())
                            .build())
                    : Optional.empty();
        }
        RawBuilder summary = begin(type, namespace.toString(), row.time(), row.time());
        boolean concerned = request.concerns(namespace);
        if (type.equals("rename")) {
            Namespace target = Namespace.parse(command.toBson().getString("to").getValue());
            summary.put("to", target.toString()).put("dropTarget", command.get("dropTarget") instanceof BsonBinary);
            concerned |= request.concerns(target);
        }
        return concerned ? Optional.of(summary.build()) : Optional.empty();
    }

    private static RawBuilder begin(String type, String namespace, long first, long last) {
        return new RawBuilder()
                .put("op", type)
                .put("ns", namespace)
                .put("first", new BsonTimestamp(first))
                .put("last", new BsonTimestamp(last));
    }

    @Override
    public List<RawDocument> entries() {
        return Stream.concat(finished.stream(), open.values().stream().map(Summary::toRaw))
                .toList();
    }
}
