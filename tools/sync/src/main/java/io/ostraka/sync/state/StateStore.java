package io.ostraka.sync.state;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.documents;
import static io.ostraka.sync.client.Bsons.text;

import com.mongodb.MongoWriteException;
import com.mongodb.client.model.ReplaceOptions;
import io.ostraka.sync.catalog.Definition;
import io.ostraka.sync.catalog.Placement;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Endpoint;
import io.ostraka.sync.client.Failures;
import io.ostraka.sync.client.SyncException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The state on one side. The {@code admin} database is exempt from write blocks and from change streams. */
@NullMarked
public record StateStore(Endpoint side) {
    public static final String PREFIX = "admin.ostraka_sync";

    /** The note that names a collection with writes that the source's write block would not stop. */
    private static final String COLLECTIONS = PREFIX + "_collections";

    public Optional<Job> job() {
        Optional<BsonDocument> stored =
                side.list(PREFIX, doc("_id", "job")).stream().findFirst();
        if (stored.isPresent() && Bsons.number(stored.get(), "version") != Job.VERSION) {
            throw new SyncException("The sync was started by a later release. Continue it with that release.");
        }
        return stored.map(Job::new);
    }

    public Job requireJob() {
        return job().orElseThrow(() -> new SyncException("The target has no sync. Run 'ostraka sync' first."));
    }

    public void create(Job job) {
        try {
            side.collection(PREFIX).insertOne(job.stored());
        } catch (MongoWriteException e) {
            throw e.getCode() == Failures.DUPLICATE_KEY
                    ? new SyncException("Another sync has just started on this target.", e)
                    : e;
        }
    }

    /** Updates the job if it matches, and counts that as a heartbeat. */
    boolean updateJob(BsonDocument expected, BsonDocument fields) {
        return side.collection(PREFIX)
                        .updateOne(
                                Bsons.merge(doc("_id", "job"), expected),
                                doc("$set", fields, "$inc", doc("heartbeat", 1L)))
                        .getMatchedCount()
                == 1;
    }

    public Map<String, CollectionState> collections() {
        return side.list(COLLECTIONS, doc()).stream()
                .map(CollectionState::parse)
                .collect(Collectors.toMap(CollectionState::namespace, each -> each));
    }

    public void save(CollectionState state) {
        side.collection(COLLECTIONS)
                .replaceOne(doc("_id", state.namespace()), state.toStored(), new ReplaceOptions().upsert(true));
    }

    public void forget(String namespace) {
        side.collection(RetryQueue.COLLECTION).deleteMany(doc("namespace", namespace));
        copied().forget(doc("_id", namespace));
        verified().forget(doc("_id", namespace));
        forgetSuspended(namespace);
        side.collection(COLLECTIONS).deleteOne(doc("_id", namespace));
    }

    /** Removes the job last, so that an interrupted removal can be repeated. */
    public void clear(Runnable guard) {
        guard.run();
        side.collection(RetryQueue.COLLECTION).deleteMany(doc());
        guard.run();
        copied().forget(doc());
        guard.run();
        verified().forget(doc());
        guard.run();
        side.collection(COLLECTIONS).deleteMany(doc());
        guard.run();
        side.collection(PREFIX).deleteMany(doc());
    }

    public RangeLog copied() {
        return new RangeLog(side, PREFIX + "_copied");
    }

    public RangeLog verified() {
        return new RangeLog(side, PREFIX + "_verified");
    }

    /** Starts a verification, unless an interrupted one of the same subject can resume. Returns whether it resumes. */
    public boolean beginVerification(String subject) {
        if (note("verifying").equals(subject)) {
            return true;
        }
        verified().forget(doc());
        setNote("verifying", subject);
        return false;
    }

    public void endVerification() {
        setNote("verifying", "");
    }

    /** Returns the source's definitions of the collections whose TTL or capped limits the sync has suspended. */
    public Map<String, Definition> suspended() {
        return side.list(PREFIX, doc("suspended", doc("$exists", true))).stream()
                .map(stored -> new Definition(
                        text(stored, "suspended"),
                        stored.getDocument("options"),
                        documents(stored, "indexes"),
                        new Placement(stored.getDocument("placement"))))
                .collect(Collectors.toMap(Definition::namespace, each -> each));
    }

    public void saveSuspended(Definition source) {
        BsonDocument stored = doc(
                "suspended", source.namespace(),
                "options", source.options(),
                "indexes", source.indexes(),
                "placement", source.placement().fields());
        side.collection(PREFIX).replaceOne(suspendedId(source.namespace()), stored, new ReplaceOptions().upsert(true));
    }

    public void forgetSuspended(String namespace) {
        side.collection(PREFIX).deleteOne(suspendedId(namespace));
    }

    private static BsonDocument suspendedId(String namespace) {
        return doc("_id", "suspended " + namespace);
    }

    /** Stores what a cutover must restore after its decision. */
    public void saveLimits(List<Limit> limits) {
        List<BsonDocument> stored = limits.stream()
                .map(limit -> doc("namespace", limit.namespace(), "change", limit.change()))
                .toList();
        side.collection(PREFIX)
                .replaceOne(doc("_id", "limits"), doc("limits", stored), new ReplaceOptions().upsert(true));
    }

    /** Returns empty if release 0.3.0 decided the cutover. */
    public Optional<List<Limit>> limits() {
        return side.list(PREFIX, doc("_id", "limits")).stream()
                .findFirst()
                .map(stored -> documents(stored, "limits").stream()
                        .map(limit -> new Limit(text(limit, "namespace"), limit.getDocument("change")))
                        .toList());
    }

    /** Returns a named value, or the empty string. */
    public String note(String name) {
        return side.list(PREFIX, doc("_id", name)).stream()
                .map(stored -> text(stored, "value"))
                .findFirst()
                .orElse("");
    }

    public void setNote(String name, String value) {
        side.collection(PREFIX).replaceOne(doc("_id", name), doc("value", value), new ReplaceOptions().upsert(true));
    }
}
