package io.ostraka.query.execute;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.RunContext;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Tests an index scan's filter on the values in a key, which saves fetching the documents that fail it. */
@NullMarked
final class KeyFilter {
    private final DocumentTest test;
    private final boolean[] descending;
    private final List<String> names;

    KeyFilter(PlanNode.IndexScan scan, RunContext context) {
        List<FieldPath> paths =
                scan.bounds().over().stream().map(IndexField::path).toList();
        int fields = Filters.fields(scan.filter()).stream()
                .mapToInt(field -> paths.indexOf(field.path()) + 1)
                .max()
                .orElse(0);
        descending = Arrays.copyOf(scan.index().descending(), fields);
        names = IntStream.range(0, fields).mapToObj(i -> "k" + i).toList();
        test = FilterCompiler.compile(
                Filters.rename(scan.filter(), path -> FieldPath.of(names.get(paths.indexOf(path)))), context);
    }

    boolean test(Source.Entry entry) {
        List<BsonValue> values = new KeyString(entry.key(), entry.typeBits()).decode(descending);
        RawBuilder document = new RawBuilder(entry.key().length + 16 * values.size());
        for (int i = 0; i < values.size(); i++) {
            document.put(names.get(i), values.get(i));
        }
        return test.test(document.build());
    }
}
