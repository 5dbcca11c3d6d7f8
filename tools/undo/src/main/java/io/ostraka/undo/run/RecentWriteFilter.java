package io.ostraka.undo.run;

import io.ostraka.command.request.read.ListWritesRequest.Period;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.ChangeSink;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.plan.StoredDocuments;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Oplog;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Keeps the documents that were written in a short period, and passes on the other changes. */
@NullMarked
final class RecentWriteFilter implements ChangeSink {
    private final Identity identity;
    private final ChangeSink next;
    private final Set<ByteBuffer> written = new HashSet<>();

    RecentWriteFilter(Oplog oplog, CollectionInfo collection, Period period, ChangeSink next) {
        this.next = next;
        identity = new Identity(collection);
        if (period.after().compareTo(period.through()) < 0) {
            oplog.readDocuments(collection.namespace(), period, write -> written.add(identity.id(write.key())));
        }
    }

    @Override
    public void add(Change change, long position) {
        RawDocument document = change.documents().getFirst();
        if (!written.contains(identity.id(document))) {
            next.add(change, position);
        } else if (change.wanted().isPresent()) {
            next.skip(document, StoredDocuments.WRITTEN_SINCE);
        }
    }

    @Override
    public void skip(RawDocument document, String reason) {
        next.skip(document, reason);
    }
}
