package io.ostraka.undo.run;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.plan.SavedState;
import io.ostraka.undo.source.Bisection;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.Source;
import io.ostraka.undo.source.Sources;
import io.ostraka.undo.source.State;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** The states of a scope in a workspace, by name. Each time is resolved once, because the sources may not cover it later. */
@NullMarked
record PastStates(Context context, Sources sources, Scope scope) {
    /** The name of the state to return to. */
    static final String PAST = "past";

    /** A millisecond or two of cluster time. */
    private static final long FIRST_STEP = 1L << 22;

    /** Resolves a time, or the last one before the DDL operations that were running then. */
    Source.Resolved resolve(String name, RequestedTime requested) {
        return stored(name, () -> sources.resolve(requested));
    }

    /** Resolves a time, or the first one after the DDL operations that were running then. */
    Source.Resolved resolveAfterDdl(String name, RequestedTime requested) {
        return stored(name, () -> {
            BsonTimestamp during = context.deployment().clusterTime(requested);
            Predicate<BsonTimestamp> ended = time -> !sources.isDuringDdl(time);
            BsonTimestamp later = during;
            for (long step = FIRST_STEP; !ended.test(later); step *= 2) {
                later = new BsonTimestamp(during.getValue() + step);
                if (later.compareTo(context.deployment().now()) > 0) {
                    later = context.deployment().now();
                    break;
                }
            }
            return sources.resolve(new RequestedTime.ClusterTime(Bisection.first(during, later, 1, ended)));
        });
    }

    private Source.Resolved stored(String name, Supplier<Source.Resolved> resolve) {
        Path path = context.workspace().directory().resolve(name).resolve("time");
        if (!Files.exists(path)) {
            Source.Resolved resolved = resolve.get();
            Io.directory(context.workspace().directory().resolve(name));
            RecordFile.write(
                    path,
                    file -> file.append(RawDocument.of(doc(
                                    "time",
                                    resolved.time(),
                                    "description",
                                    resolved.description(),
                                    "interrupted",
                                    resolved.interrupted()))
                            .toByteArray()));
        }
        BsonDocument stored = new RawBsonDocument(RecordFile.readAll(path).getFirst());
        return new Source.Resolved(
                stored.getTimestamp("time"), text(stored, "description"), flag(stored, "interrupted"));
    }

    SavedState saved(String name, Source.Resolved time) {
        return saved(name, sources.at(time.time()));
    }

    SavedState saved(String name, State state) {
        return new SavedState(context.workspace().directory().resolve(name), state, scope, context.meter());
    }

    SavedState present() {
        return new SavedState(
                context.workspace().scratch().resolve("present"),
                context.deployment().present(scope),
                scope,
                context.meter());
    }
}
