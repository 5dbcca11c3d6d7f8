package io.ostraka.undo.apply;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.command.request.RequestLimits;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.sync.client.Workers;
import io.ostraka.undo.plan.Batch;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.StoredDocuments;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Writes to a collection that allows no transactions. After the comparison of the bytes, each write has the whole expected
 * document as its filter. If a command cannot hold both versions, the filter has the server's hash of that document.
 */
@NullMarked
record FilteredWriter(Statements statements, Workers workers) implements BatchWriter {
    private static final BsonDocument HASH = doc("$toHashedIndexKey", "$$ROOT");

    @Override
    public Map<Integer, String> write(Batch batch) {
        Map<Integer, String> skipped = new TreeMap<>();
        List<Change> changes = batch.changes();
        if (changes.stream().allMatch(change -> change.kind() == Change.Kind.INSERT)
                && workers.retry(() -> insertAll(changes))) {
            return skipped;
        }
        for (int i = 0; i < changes.size(); i++) {
            int position = i;
            workers.retry(() -> write(changes.get(position))).ifPresent(reason -> skipped.put(position, reason));
        }
        return skipped;
    }

    /** Returns false if it stopped at a document. An insert fails if its {@code _id} exists. */
    private boolean insertAll(List<Change> changes) {
        try {
            return statements.insert(changes.stream()
                            .map(change -> change.wanted().orElseThrow())
                            .toList())
                    == changes.size();
        } catch (Statements.RejectedException e) {
            return false;
        }
    }

    private Optional<String> write(Change change) {
        try {
            boolean stored = switch (statements.read(List.of(change)).statusOf(change)) {
                case PENDING -> send(change) == 1;
                case DONE -> true;
                case CONFLICT -> false;
            };
            return stored ? Optional.empty() : Optional.of(StoredDocuments.WRITTEN_SINCE);
        } catch (Statements.RejectedException e) {
            return Optional.of(e.reason());
        }
    }

    private long send(Change change) {
        return switch (change.kind()) {
            case INSERT -> statements.insert(change.documents());
            case DELETE -> statements.delete(List.of(filter(change)));
            case REPLACE -> replace(filter(change), change.wanted().orElseThrow());
        };
    }

    private long replace(RawDocument exact, RawDocument wanted) {
        Optional<RawDocument> filter = exact.size() + wanted.size() <= RequestLimits.DOCUMENT_BYTES
                ? Optional.of(exact)
                : hashFilter(exact, wanted);
        return filter.map(query -> statements.update(List.of(new RawBuilder()
                        .put("q", query)
                        .openArray("u")
                        .openDocument("0")
                        .openDocument("$replaceWith")
                        .put("$literal", wanted)
                        .close()
                        .close()
                        .close()
                        .build())))
                .orElse(0L);
    }

    /** Returns a short filter for the document that matches now. It overlooks a later change of a number's fraction alone. */
    private Optional<RawDocument> hashFilter(RawDocument exact, RawDocument wanted) {
        return statements
                .evaluate(exact, HASH)
                .map(hash -> new RawBuilder()
                        .elements(statements.identity().address(wanted))
                        .put("$expr", doc("$eq", List.of(HASH, hash)))
                        .build());
    }

    private RawDocument filter(Change change) {
        RawDocument expected = change.expected().orElseThrow();
        return new RawBuilder()
                .elements(statements.identity().address(expected))
                .openDocument("$expr")
                .openArray("$eq")
                .put("0", "$$ROOT")
                .openDocument("1")
                .put("$literal", expected)
                .close()
                .close()
                .close()
                .build();
    }
}
