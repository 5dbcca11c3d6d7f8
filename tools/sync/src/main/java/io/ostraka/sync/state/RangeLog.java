package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;

import com.mongodb.ReadConcern;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.IdRange;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Records which ranges of each collection a copy or a verification has finished. */
@NullMarked
public record RangeLog(Endpoint target, String collection) {
    /** The only field of a bound that {@link IdCipher} has encrypted. */
    private static final String ENCRYPTED = "encrypted";

    /** An unfinished range, also with its bounds as they are stored, and its estimated size. */
    public record Task(String namespace, String generation, int index, IdRange range, IdRange stored, long bytes) {}

    /** Returns the unfinished ranges. A collection is split when its generation is first seen. */
    public List<Task> remaining(Endpoint source, String namespace, String generation, boolean split) {
        BsonDocument key = doc("_id", namespace, "generation", generation);
        IdCipher cipher = new IdCipher(source);
        BsonDocument entry = find(key).orElseGet(() -> {
            long bytes = source.dataBytes(namespace);
            BsonDocument fresh = Bsons.merge(
                    key,
                    doc(
                            "bytes",
                            bytes,
                            "bounds",
                            split ? toStored(IdRange.bounds(source, namespace, bytes), namespace, cipher) : List.of(),
                            "done",
                            List.of()));
            target.collection(collection).deleteOne(doc("_id", namespace, "generation", doc("$ne", generation)));
            // If two verifications split at once, the first one's bounds count.
            target.write(
                    "update",
                    collection,
                    doc(
                            "updates",
                            List.of(doc("q", doc("_id", namespace), "u", doc("$setOnInsert", fresh), "upsert", true))));
            return find(key).orElse(fresh);
        });
        List<BsonDocument> stored = documents(entry, "bounds");
        List<BsonDocument> bounds = stored.stream()
                .map(bound -> bound.get(ENCRYPTED) instanceof BsonBinary value
                        ? new RawBsonDocument(cipher.decrypt(value))
                        : bound)
                .toList();
        Set<BsonValue> done = new HashSet<>(entry.getArray("done"));
        long bytes = Bsons.number(entry, "bytes") / (bounds.size() + 1);
        return IntStream.rangeClosed(0, bounds.size())
                .filter(i -> !done.contains(new BsonInt32(i)))
                .mapToObj(i -> new Task(namespace, generation, i, IdRange.of(bounds, i), IdRange.of(stored, i), bytes))
                .toList();
    }

    private List<BsonDocument> toStored(List<RawBsonDocument> bounds, String namespace, IdCipher cipher) {
        return bounds.isEmpty() || !IdCipher.isNeeded(target, namespace)
                ? List.copyOf(bounds)
                : bounds.stream()
                        .map(bound ->
                                doc(ENCRYPTED, cipher.encrypt(Bsons.raw(bound).toByteArray())))
                        .toList();
    }

    /** Keeps the bytes of the bounds. */
    private Optional<BsonDocument> find(BsonDocument key) {
        return Optional.ofNullable(target.collection(collection)
                .withReadConcern(ReadConcern.MAJORITY)
                .find(key, RawBsonDocument.class)
                .first());
    }

    public void finish(Task task) {
        BsonDocument filter = doc("_id", task.namespace(), "generation", task.generation());
        if (!task.stored().min().isEmpty()) {
            filter.put("bounds." + (task.index() - 1), task.stored().min());
        }
        if (!task.stored().max().isEmpty()) {
            filter.put("bounds." + task.index(), task.stored().max());
        }
        target.collection(collection).updateOne(filter, doc("$addToSet", doc("done", task.index())));
    }

    void forget(BsonDocument filter) {
        target.collection(collection).deleteMany(filter);
    }
}
