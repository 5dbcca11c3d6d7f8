package io.ostraka.node.prepared;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/**
 * A document of {@code config.preparedTransactions}. Its {@code locks} and {@code changes} are either binary or the
 * number of documents in {@code config.preparedParts} that hold them.
 *
 * <pre>{ _id: { lsid, txnNumber }, highestIdent, locks, changes, coordinator?, written: { ns: uuid }, prepareTime }</pre>
 */
@NullMarked
public record PreparedRecord(View view, RawDocument document) {
    private static final int MAX_EXAMINED_BYTES = 1 << 20;

    public static PreparedRecord read(View view, PreparedTransaction transaction) {
        return new PreparedRecord(
                view,
                view.document(view.catalog().get(PreparedRows.PREPARED), transaction.record())
                        .orElseThrow());
    }

    /** The highest identifier of a collection or index that the transaction can have created. */
    int highestIdent() {
        return document.find("highestIdent").int32();
    }

    RawDocument locks() {
        return RawDocument.of(bytes(PreparedRows.LOCKS));
    }

    /** Whether the changes are too large to be examined by each operation on their collections. */
    boolean isLarge() {
        return document.find(PreparedRows.CHANGES).isNumber() || document.size() > MAX_EXAMINED_BYTES;
    }

    public List<Change> changes() {
        return ProposalCodec.decode(bytes(PreparedRows.CHANGES)).changes();
    }

    /** Returns the documents of {@code config.preparedParts} that hold a field. */
    public List<Lookup.Found> parts(String field) {
        RawCursor count = document.find(field);
        return IntStream.range(0, count.isNumber() ? count.int32() : 0)
                .mapToObj(part -> PreparedRows.find(
                                view,
                                PreparedRows.PARTS,
                                PreparedRows.partId(document.find("_id").document(), field, part))
                        .orElseThrow())
                .toList();
    }

    private byte[] bytes(String field) {
        if (document.get(field) instanceof BsonBinary inline) {
            return inline.getData();
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        parts(field)
                .forEach(part -> all.writeBytes(
                        part.document().find("b").value().asBinary().getData()));
        return all.toByteArray();
    }
}
