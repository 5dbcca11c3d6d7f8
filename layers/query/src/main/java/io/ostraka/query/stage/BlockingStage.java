package io.ostraka.query.stage;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** A stage that reads all its input before it returns a document, and holds memory and files meanwhile. */
@NullMarked
@FunctionalInterface
public interface BlockingStage extends AutoCloseable {
    /** Releases the memory and files. Idempotent. */
    @Override
    void close();

    /** Transforms each list on demand and concatenates the results. */
    static Iterator<RawDocument> flat(
            Iterator<List<RawDocument>> lists, Function<List<RawDocument>, Iterator<RawDocument>> change) {
        return new Iterator<>() {
            private Iterator<RawDocument> current = Collections.emptyIterator();

            @Override
            public boolean hasNext() {
                while (!current.hasNext() && lists.hasNext()) {
                    current = change.apply(lists.next());
                }
                return current.hasNext();
            }

            @Override
            public RawDocument next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return current.next();
            }
        };
    }

    static void forEach(DocumentStream input, RunContext context, Consumer<RawDocument> consumer) {
        for (RawDocument document = input.next(); document != null; document = input.next()) {
            context.interruption().check();
            consumer.accept(document);
        }
    }
}
