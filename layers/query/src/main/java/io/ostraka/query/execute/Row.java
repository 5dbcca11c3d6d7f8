package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.LazyRecordId;
import io.ostraka.core.key.RecordId;

/**
 * What flows through a plan.
 *
 * @param lazyId the record
 * @param document the document; {@link RawDocument#EMPTY} below a fetch, and where only counting matters
 */
public record Row(LazyRecordId lazyId, RawDocument document) {
    public RecordId id() {
        return lazyId.resolve();
    }
}
