package io.ostraka.undo.run;

import com.mongodb.MongoException;
import io.ostraka.command.request.read.ListWritesRequest.Period;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.WriteId;
import io.ostraka.sync.client.Failures;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.plan.ChangeSink;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.EqualIds;
import io.ostraka.undo.plan.SavedChanges;
import io.ostraka.undo.plan.SchemaPlan;
import io.ostraka.undo.plan.WriteReverser;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Oplog;
import io.ostraka.undo.source.QueryContext;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.Selector;
import io.ostraka.undo.source.Source;
import io.ostraka.undo.source.Sources;
import io.ostraka.undo.source.UndoException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Plans the undoing of one command or one kind of writes. It reads only the documents that they wrote. Single-use. */
@NullMarked
public final class WritePlanner implements Planner {
    /** A command that has written nothing for a minute of cluster time is taken to have ended. */
    private static final long QUIET_PERIOD = 60L << 32;

    private final Context context;
    private final PastStates states;
    private final PastPlanner.Request request;
    private final Selector selector;
    private final Oplog oplog;

    public WritePlanner(Context context, Sources sources, PastPlanner.Request request) {
        this.context = context;
        this.request = request;
        states = new PastStates(context, sources, request.scope());
        selector = request.only().orElseThrow();
        oplog = new Oplog(context.deployment());
    }

    @Override
    public List<CollectionPlan> plan(Path directory) {
        Source.Resolved time = states.resolve(PastStates.PAST, request.time());
        Period period = new Period(
                time.time(), context.deployment().clusterTime(request.until().orElseThrow()));
        if (period.through().compareTo(period.after()) <= 0) {
            throw new UndoException("--until must be later than --time.");
        }
        Optional<CollectionInfo> then =
                collectionIn(states.saved(PastStates.PAST, time).collections());
        Optional<CollectionInfo> now = collectionIn(states.present().collections());
        SavedChanges changes = new SavedChanges(context.workspace()
                .directory()
                .resolve(PastStates.PAST)
                .resolve(Io.nameOf(request.mode()) + ".changes"));
        // The changes are saved first, because the history may have expired when the command is repeated.
        changes.save(sink -> derive(period, then, now, sink));
        CollectionInfo target = now.orElseThrow(this::gone);
        then.filter(past -> !target.continues(past)).ifPresent(this::checkNotRenamed);
        CollectionPlan plan = new CollectionPlan(directory, target, SchemaPlan.NOTHING);
        return List.of(context.writeUnlessChanged(plan, request.scope(), changes::replay));
    }

    private UndoException gone() {
        return new UndoException(
                selector.name() + " was dropped or renamed since. Bring it back, and repeat the command.");
    }

    /** Another collection has the name now. That is what the user wants if an undo has brought the first one back. */
    private void checkNotRenamed(CollectionInfo past) {
        Map<BsonValue, String> names = states.present().namespacesByUuid();
        past.uuids().stream()
                .flatMap(uuid -> Stream.ofNullable(isInOtherDatabase(uuid) ? "another database" : names.get(uuid)))
                .findFirst()
                .ifPresent(name -> {
                    throw new UndoException(selector.name() + " was renamed to " + name
                            + " since. Rename it back, and repeat the command.");
                });
        context.output()
                .warn(selector.name()
                        + " was created again or replaced since. The undo writes to the present collection.");
    }

    private boolean isInOtherDatabase(BsonValue uuid) {
        return context.deployment()
                .present(request.scope())
                .read(reader -> reader.isInOtherDatabase(uuid.asBinary(), Scope.databaseOf(selector.name())));
    }

    private Optional<CollectionInfo> collectionIn(Map<String, CollectionInfo> collections) {
        return Optional.ofNullable(collections.get(selector.name())).filter(found -> !found.isView());
    }

    private void derive(Period period, Optional<CollectionInfo> then, Optional<CollectionInfo> now, ChangeSink sink) {
        CollectionInfo collection = then.or(() -> now).orElseThrow(this::gone);
        WriteReverser.Request reversal = new WriteReverser.Request(
                selector,
                collection,
                then.map(_ -> states.sources().at(period.after())),
                QueryContext.matcher(request.scope().filter(), collection),
                request.equalIds() == EqualIds.DIFFERENT_DOCUMENTS);
        try (WriteReverser reverser =
                new WriteReverser(reversal, context.workspace().scratch(), context.meter())) {
            context.meter().begin("Reading the writes to " + selector.name(), 0);
            readWrites(period, reverser);
            oplog.removalsAfter(selector.name(), period.after()).forEach(context.output()::warn);
            if (reverser.selectedUuids().isEmpty()) {
                throw new UndoException("No write between --time and --until matches --only " + selector + ".");
            }
            // Resharding and moving give a collection another UUID.
            List<BsonValue> own = now.filter(later -> later.continues(collection))
                    .orElse(collection)
                    .uuids();
            if (!own.containsAll(reverser.selectedUuids())
                    && (then.isPresent() || reverser.selectedUuids().size() > 1)) {
                throw new UndoException(selector.name() + " was replaced or created again between --time and --until."
                        + " List the writes before and after that separately, with --since and --until.");
            }
            checkEnded(period.through());
            context.meter().begin("Reading the previous versions in " + selector.name(), 0);
            reverser.reverse(sink);
        }
    }

    private void readWrites(Period period, WriteReverser reverser) {
        try {
            oplog.readDocuments(selector.name(), period, reverser::add);
        } catch (MongoException e) {
            if (e.getCode() == Failures.HISTORY_LOST) {
                throw new UndoException("The oplog no longer shows which documents were written then."
                        + " Without --only, the command undoes all writes of that period.");
            }
            throw e;
        }
    }

    /** The list shows a running command only up to the moment of listing, and half an undo would look like a whole one. */
    private void checkEnded(BsonTimestamp until) {
        Period later = new Period(
                until,
                Collections.min(List.of(
                        new BsonTimestamp(until.getValue() + QUIET_PERIOD),
                        context.deployment().now())));
        AtomicBoolean continued = new AtomicBoolean();
        var _ = oplog.summarize(selector.name(), RawDocument.EMPTY, later, summary -> {
            if (summary.containsKey("writeId")
                    && WriteId.of(summary.getBinary("writeId").getData())
                            .toString()
                            .equals(selector.what())) {
                continued.set(true);
            }
        });
        if (continued.get()) {
            throw new UndoException("The command also wrote after --until. If it is still running, end it with killOp."
                    + " Then list it again, without --until.");
        }
    }
}
