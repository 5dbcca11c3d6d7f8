package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.View;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.protocol.Replies.ReshardSampleReply;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardSampleRequest;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;

/**
 * Shard keys of documents taken at random, to say where chunks of about one size would begin: {@code {documents, keys: [{}
 * ...]}}. Of a small collection all of them.
 */
final class KeySample {

    /** Places looked at for one key, at the most. */
    private static final int ATTEMPTS = 20;

    private KeySample() {}

    static BsonDocument of(MoverParts parts, ReshardSampleRequest request) {
        List<BsonDocument> keys = new ArrayList<>();
        long documents = 0;
        try (View view = parts.member().view()) {
            Optional<CollectionEntry> entry = view.find(request.namespace());
            if (entry.isPresent()) {
                documents = view.totals(entry.get()).owned();
                RecordStore store = new RecordStore(entry.get().ident());
                try (Rows rows = view.records(entry.get())) {
                    if (documents <= request.count()) {
                        for (boolean on = rows.first(); on; on = rows.next()) {
                            take(request, entry.get(), rows, keys);
                        }
                    } else if (rows.last()) {
                        long last = RecordStore.recordId(rows.key()).number();
                        Set<RecordId> taken = new HashSet<>();
                        // Many may be left behind by moves, and are not taken.
                        for (int i = 0; i < ATTEMPTS * request.count() && keys.size() < request.count(); i++) {
                            long at = 1
                                    + Math.floorMod(
                                            parts.member().settings().ids().random(), last);
                            // The first one after a gap would be taken again and again.
                            if (rows.seek(store.key(RecordId.of(at))) && taken.add(RecordStore.recordId(rows.key()))) {
                                take(request, entry.get(), rows, keys);
                            }
                        }
                    }
                }
            }
        }
        return new ReshardSampleReply(documents, keys).toBson();
    }

    private static void take(ReshardSampleRequest request, CollectionEntry entry, Rows rows, List<BsonDocument> keys) {
        RawDocument document = RawDocument.of(rows.value());
        if (View.owns(entry, document)) {
            keys.add(request.key().boundOf(document));
        }
    }
}
