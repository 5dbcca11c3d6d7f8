package io.ostraka.undo.apply;

import static io.ostraka.sync.client.Bsons.doc;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.plan.Change;
import io.ostraka.undo.plan.CollectionPlan;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Records the outcome of each batch of a collection, so that a resumed undo repeats at most one. Not thread-safe. */
@NullMarked
public final class Journal implements AutoCloseable {
    private final CollectionPlan plan;
    private final RecordFile file;
    private final List<Long> offsets = new ArrayList<>();

    public Journal(CollectionPlan plan) {
        this.plan = plan;
        file = RecordFile.openLog(plan.file("journal"));
        file.forEach((_, offset) -> offsets.add(offset));
    }

    /** Whether any batch of the collection may have been applied. */
    public static boolean exists(CollectionPlan plan) {
        return Files.exists(plan.file("journal"));
    }

    long finishedBatches() {
        return offsets.size();
    }

    /** Takes the reason for each change that was not applied, by its position in the batch. */
    void record(Map<Integer, String> skipped) {
        RawBuilder reasons = new RawBuilder();
        skipped.forEach((position, reason) -> reasons.put(position.toString(), reason));
        offsets.add(file.append(reasons.build().toByteArray()));
        file.sync();
    }

    private BsonDocument reasons(long batch) {
        return batch < offsets.size()
                ? RawDocument.of(file.read(offsets.get((int) batch)).getFirst()).toBson()
                : doc();
    }

    /** Passes the changes that were applied, and those of the batch that was interrupted. */
    public void forEachApplied(Consumer<Change> action) {
        plan.forEachBatch(number -> number <= offsets.size(), (batch, number) -> {
            BsonDocument reasons = reasons(number);
            IntStream.range(0, batch.changes().size())
                    .filter(i -> !reasons.containsKey(Integer.toString(i)))
                    .mapToObj(batch.changes()::get)
                    .forEach(action);
        });
    }

    /** Passes the changes that were not applied, with the reasons. */
    public void forEachSkipped(BiConsumer<Change, String> action) {
        plan.forEachBatch(
                number -> !reasons(number).isEmpty(),
                (batch, number) -> reasons(number)
                        .forEach((position, reason) -> action.accept(
                                batch.changes().get(Integer.parseInt(position)),
                                reason.asString().getValue())));
    }

    @Override
    public void close() {
        file.close();
    }
}
