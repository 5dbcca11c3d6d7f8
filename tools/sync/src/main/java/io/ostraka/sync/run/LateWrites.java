package io.ostraka.sync.run;

import com.mongodb.MongoException;
import io.ostraka.sync.client.DocumentId;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.state.Job;
import io.ostraka.sync.transfer.ChangeFeed;
import io.ostraka.sync.transfer.Changes;
import io.ostraka.sync.transfer.Sides;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Finds the writes that passed MongoDB's write block after a cutover. A comparison cannot tell them from the target's own. */
@NullMarked
record LateWrites(Sides sides, Job job) {
    private static final int MAX_LISTED = 1_000;

    /** Prints the written documents and collections, and returns whether there are any. */
    boolean report() {
        BsonTimestamp end = sides.source().now();
        long found = 0;
        try (ChangeFeed feed = new ChangeFeed(sides.source(), job.scope(), job.position())) {
            while (!feed.position().isAfter(end)) {
                sides.workers().checkRunning();
                for (String written : describe(feed.next())) {
                    if (found++ < MAX_LISTED) {
                        sides.output().result(written + " on the source after the cutover");
                    }
                }
            }
        } catch (MongoException e) {
            if (Failures.isTransient(e)) {
                throw e;
            }
            sides.output().warn("Cannot list the source's writes after the cutover: " + e.getMessage());
            return found > 0;
        }
        sides.output().result("Writes on the source after the cutover: " + found + ".");
        return found > 0;
    }

    private static List<String> describe(Changes changes) {
        List<String> lines = new ArrayList<>();
        for (String namespace : changes.written()) {
            for (DocumentId id : changes.documentsOf(namespace).keySet()) {
                lines.add(namespace + " " + id + " was written");
            }
        }
        changes.changedByDdl().forEach(namespace -> lines.add(namespace + " was changed by a DDL operation"));
        return lines;
    }
}
