package io.ostraka.sync.run;

import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.SchemaWriter;
import io.ostraka.sync.client.SyncException;
import io.ostraka.sync.transfer.InsertBuffer;
import io.ostraka.sync.transfer.Sides;
import io.ostraka.sync.verify.Verifier;
import java.util.stream.Stream;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Copies the collections that have no change stream. The source's writes must have stopped. */
@NullMarked
record CutoverCopier(Sides sides, Verifier verifier, Runnable guard) {
    void copy(Definition collection) {
        SchemaWriter schema = new SchemaWriter(sides.target(), guard);
        schema.drop(collection.namespace());
        schema.create(collection.suspended());
        verifier.compareCopy(collection.namespace(), observer -> {
            InsertBuffer inserts = new InsertBuffer(sides.target(), collection, guard, (_, rejected) -> {
                if (!rejected.isEmpty()) {
                    throw new SyncException(InsertBuffer.describe(collection, rejected));
                }
            });
            try (Stream<RawBsonDocument> all = sides.source().scan(collection.namespace(), _ -> {})) {
                all.forEach(observer.andThen(inserts::add));
            }
            inserts.flush();
        });
        schema.alter(schema.compare(collection.suspended()));
    }
}
