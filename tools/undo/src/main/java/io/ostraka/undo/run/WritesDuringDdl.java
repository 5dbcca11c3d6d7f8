package io.ostraka.undo.run;

import com.mongodb.MongoException;
import io.ostraka.command.request.read.ListWritesRequest.Period;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.LoggedWrite;
import io.ostraka.undo.source.Oplog;
import io.ostraka.undo.source.Scope;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * The writes that a DDL operation destroyed although they followed its start.
 *
 * @param period from before its start to its end
 * @param surviving the UUIDs of the collections at its end, whose writes it did not destroy
 */
@NullMarked
record WritesDuringDdl(Context context, Period period, Set<BsonValue> surviving) {
    void read(CollectionInfo collection, Consumer<LoggedWrite> writes) {
        unlessExpired(
                collection.namespace(),
                () -> new Oplog(context.deployment()).readDocuments(collection.namespace(), period, write -> {
                    if (collection.uuids().contains(write.uuid()) || !surviving.contains(write.uuid())) {
                        writes.accept(write);
                    }
                }));
    }

    /** Names the written collections that the past state lacks, because no definition of them can be read. */
    void warnOfNewCollections(Scope scope, Set<String> past) {
        Set<String> written = new TreeSet<>();
        for (String name : scope.names()) {
            unlessExpired(name, () -> {
                var _ = new Oplog(context.deployment()).summarize(name, RawDocument.EMPTY, period, summary -> {
                    if (summary.containsKey("count")) {
                        written.add(Bsons.text(summary, "ns"));
                    }
                });
            });
        }
        written.stream()
                .filter(namespace -> scope.includes(namespace) && !past.contains(namespace))
                .forEach(namespace -> context.output()
                        .warn(namespace + " was created while the database was being dropped, and is not restored."));
    }

    private void unlessExpired(String name, Runnable read) {
        try {
            read.run();
        } catch (MongoException e) {
            if (e.getCode() != Failures.HISTORY_LOST) {
                throw e;
            }
            context.output()
                    .warn("Any writes to " + name
                            + " during the DDL operation are not restored, because the oplog no longer has them.");
        }
    }
}
