package io.ostraka.node.watch;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Difference;
import io.ostraka.node.change.OplogRow;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.run.RunContext;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Decides from its oplog entry whether a write's document matched a filter, before or after it. Not thread-safe. */
@NullMarked
final class WriteFilter {
    /** The answer. Without a pre-image, an entry reveals only the key of the previous version and the changed fields. */
    enum Match {
        YES,
        MAYBE,
        NO
    }

    private static final Set<String> LOGICAL = Set.of("$and", "$or", "$nor");
    /** Stands for all fields, which an operator such as {@code $expr} can read. */
    private static final String ANY_FIELD = "$";
    /** Holds the value of a field in a document key, whose name can contain dots. */
    private static final String VALUE = "v";

    /** The filter under one collection's collation, and each of its top-level conditions on a path. */
    private record Tests(DocumentTest whole, Map<String, DocumentTest> byPath) {}

    private final BsonDocument source;
    private final Filter filter;
    private final Catalog catalog;
    private final RunContext context;
    private final Set<String> fields = new HashSet<>();
    private final Map<Namespace, Tests> tests = new HashMap<>();

    WriteFilter(RawDocument source, Catalog catalog, RunContext context) {
        this.source = source.toBson();
        this.catalog = catalog;
        this.context = context;
        filter = FilterParser.parse(source);
        addFields(this.source);
    }

    private void addFields(BsonDocument conditions) {
        conditions.forEach((path, condition) -> {
            if (LOGICAL.contains(path)) {
                condition.asArray().forEach(branch -> addFields(branch.asDocument()));
            } else {
                fields.add(path.startsWith("$") ? ANY_FIELD : root(path));
            }
        });
    }

    private static String root(String path) {
        int dot = path.indexOf('.');
        return dot < 0 ? path : path.substring(0, dot);
    }

    Match test(OplogRow row) {
        if (source.isEmpty()) {
            return Match.YES;
        }
        OplogRow.Header header = row.header();
        Tests compiled = tests.computeIfAbsent(header.namespace(), this::compile);
        if (row.after().filter(compiled.whole()::test).isPresent()) {
            return Match.YES;
        }
        if (header.preImage() && row.before().isPresent()) {
            return compiled.whole().test(row.before().get()) ? Match.YES : Match.NO;
        }
        if (header.kind() == OplogRow.Kind.INSERT
                || !header.update().map(this::mayChangeMatch).orElse(true)) {
            return Match.NO;
        }
        return testKey(header.documentKey().orElseThrow(), compiled);
    }

    private boolean mayChangeMatch(RawDocument difference) {
        if (fields.contains(ANY_FIELD)
                || difference.equals(Difference.REPLACEMENT)
                || difference.find(Difference.INEXACT) != null) {
            return true;
        }
        return List.of("s", "r").stream()
                .anyMatch(list -> difference.get(list) instanceof BsonArray paths
                        && paths.stream()
                                .anyMatch(path ->
                                        fields.contains(root(path.asString().getValue()))));
    }

    private Match testKey(RawDocument key, Tests compiled) {
        int confirmed = 0;
        for (RawCursor field = key.cursor(); field.next(); ) {
            DocumentTest condition = compiled.byPath().get(field.name());
            if (condition != null) {
                if (!condition.test(new RawBuilder().value(VALUE, field).build())) {
                    return Match.NO;
                }
                confirmed++;
            }
        }
        return confirmed == source.size() ? Match.YES : Match.MAYBE;
    }

    private Tests compile(Namespace namespace) {
        RunContext collated = context.with(
                catalog.find(namespace).map(CollectionEntry::collation).orElse(Collation.SIMPLE));
        Map<String, DocumentTest> byPath = new HashMap<>();
        source.forEach((path, condition) -> {
            if (!path.startsWith("$")) {
                byPath.put(
                        path, FilterCompiler.compile(FilterParser.parse(new BsonDocument(VALUE, condition)), collated));
            }
        });
        return new Tests(FilterCompiler.compile(filter, collated), byPath);
    }
}
