package io.ostraka.undo.run;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.sync.client.Bsons;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.UndoException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** The counts, examples and warnings of one collection's plan. */
@NullMarked
final class Summary {
    private static final int EXAMPLES = 3;
    private static final int MAX_JSON_LENGTH = 160;

    private final CollectionPlan plan;
    private final Expiry expiry;
    private final Map<Change.Kind, Long> counts = new EnumMap<>(Change.Kind.class);
    private final Map<Change.Kind, List<String>> examples = new EnumMap<>(Change.Kind.class);
    private final Map<String, Long> expiring = new TreeMap<>();
    private long addedBytes;

    Summary(CollectionPlan plan) {
        this.plan = plan;
        expiry = new Expiry(plan);
        plan.forEachChange(this::add);
    }

    private void add(Change change) {
        if (counts.merge(change.kind(), 1L, Long::sum) <= EXAMPLES) {
            examples.computeIfAbsent(change.kind(), _ -> new ArrayList<>()).add(example(change));
        }
        change.wanted().flatMap(expiry::deleterOf).ifPresent(deleter -> expiring.merge(deleter, 1L, Long::sum));
        addedBytes += change.wanted().map(RawDocument::size).orElse(0)
                - change.expected().map(RawDocument::size).orElse(0);
    }

    private static String example(Change change) {
        RawDocument first = change.documents().getFirst();
        RawDocument last = change.documents().getLast();
        return switch (change.kind()) {
            case INSERT -> "insert  " + json(first);
            case DELETE -> "delete  " + json(first);
            case REPLACE ->
                "replace " + json(Identity.idDocument(first)) + ": " + json(differingFields(first, last)) + " -> "
                        + json(differingFields(last, first));
        };
    }

    private static RawDocument differingFields(RawDocument document, RawDocument other) {
        Set<RawDocument> others = new HashSet<>();
        for (RawCursor field = other.cursor(); field.next(); ) {
            others.add(new RawBuilder().element(field).build());
        }
        RawBuilder differing = new RawBuilder();
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (!others.contains(new RawBuilder().element(field).build())) {
                differing.element(field);
            }
        }
        return differing.build();
    }

    static String json(RawDocument document) {
        String json = new RawBsonDocument(document.array(), document.offset(), document.size())
                .toJson(JsonWriterSettings.builder()
                        .outputMode(JsonMode.RELAXED)
                        .maxLength(MAX_JSON_LENGTH + 1)
                        .build());
        return json.length() > MAX_JSON_LENGTH ? json.substring(0, MAX_JSON_LENGTH) + "..." : json;
    }

    static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    private long countOf(Change.Kind kind) {
        return counts.getOrDefault(kind, 0L);
    }

    boolean isEmpty() {
        return counts.isEmpty() && plan.schema().isEmpty();
    }

    List<String> lines() {
        CollectionInfo collection = plan.collection();
        List<String> lines = new ArrayList<>();
        lines.add(plan.namespace() + ": "
                + (collection.isView()
                        ? "create the view"
                        : "insert " + count(countOf(Change.Kind.INSERT)) + ", replace "
                                + count(countOf(Change.Kind.REPLACE)) + ", delete "
                                + count(countOf(Change.Kind.DELETE))));
        if (plan.schema().creates() && !collection.isView()) {
            lines.add("  create the collection"
                    + (collection.isSharded()
                            ? ", sharded by "
                                    + collection.sharding().getDocument("key").toJson()
                            : ""));
        }
        plan.schema().layout().movedTo().ifPresent(shard -> lines.add("  move the collection to " + shard));
        plan.schema().indexes().forEach(index -> lines.add("  create the index " + text(index, "name")));
        plan.schema().searchIndexes().forEach(index -> lines.add("  create the search index " + text(index, "name")));
        examples.values().forEach(some -> some.forEach(example -> lines.add("  " + example)));
        expiring.forEach((deleter, count) -> lines.add("  Warning: " + deleter + " will delete " + count(count)
                + " of these documents again within an hour. Raise its limit first, or use --into."));
        if (collection.isCapped() && !plan.schema().creates() && countOf(Change.Kind.INSERT) > 0) {
            lines.add("  Warning: the inserted documents will be the last in the order of this capped collection.");
        }
        return lines;
    }

    /** Rejects a plan after which a capped collection would delete documents that nothing has saved. */
    void checkCapacity(Deployment deployment) {
        if (!plan.collection().isCapped() || plan.schema().creates()) {
            return;
        }
        Namespace namespace = Namespace.parse(plan.namespace());
        BsonDocument stats = deployment
                .workers()
                .retry(() -> deployment.endpoint().run(namespace.database(), doc("collStats", namespace.collection())));
        long documents = Bsons.number(stats, "count") + countOf(Change.Kind.INSERT) - countOf(Change.Kind.DELETE);
        if (CollectionEntry.Capped.of(plan.collection().options())
                .orElseThrow()
                .isOver(Bsons.number(stats, "size") + addedBytes, documents)) {
            throw new UndoException("The documents do not fit into the capped collection " + namespace
                    + ", which would delete others. Raise its limits with collMod, or use --into.");
        }
    }
}
