package io.ostraka.undo.run;

import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.command.request.read.ListWritesRequest.Period;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.sync.client.Bsons;
import io.ostraka.sync.client.Failures;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.moment.Listing;
import io.ostraka.undo.plan.ChangeSink;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Comparer;
import io.ostraka.undo.plan.EqualIds;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.plan.Layout;
import io.ostraka.undo.plan.ReplayedState;
import io.ostraka.undo.plan.SavedDocuments;
import io.ostraka.undo.plan.SavedState;
import io.ostraka.undo.plan.SchemaPlan;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Oplog;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.Selector;
import io.ostraka.undo.source.Source;
import io.ostraka.undo.source.Sources;
import io.ostraka.undo.source.StateReader;
import io.ostraka.undo.source.UndoException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Plans a return to a past state: a rewind, the undoing of a period or of a DDL operation, or a copy. Single-use. */
@NullMarked
public final class PastPlanner implements Planner {
    /**
     * The options that select the plan.
     *
     * @param until the end of the period to undo; empty for a rewind
     * @param only the one line of the list to undo; {@code scope} has been narrowed to it
     * @param into the collection or database for a copy; empty to write in place
     */
    public record Request(
            Scope scope,
            RequestedTime time,
            Optional<RequestedTime> until,
            Optional<Selector> only,
            String into,
            EqualIds equalIds) {
        /** Describes the options that can change while the saved past state stays the same. */
        public String mode() {
            return until.map(Object::toString).orElse("") + " " + equalIds + " " + into
                    + only.map(selector -> " " + selector).orElse("");
        }
    }

    private static final String AFTER_DDL = "after-ddl";

    private final Context context;
    private final PastStates states;
    private final Request request;
    private final Scope scope;

    public PastPlanner(Context context, Sources sources, Request request) {
        this.context = context;
        this.request = request;
        scope = request.scope();
        states = new PastStates(context, sources, scope);
    }

    @Override
    public List<CollectionPlan> plan(Path directory) {
        Source.Resolved time = states.resolve(PastStates.PAST, request.time());
        Optional<Source.Resolved> end = request.until()
                .map(requested -> request.only().isPresent()
                        ? states.resolveAfterDdl(untilName(), requested)
                        : states.resolve(untilName(), requested));
        checkTimes(time, end);
        SavedState present = states.present();
        if (request.only().isEmpty() || isOnly(Selector.DROP_INDEXES) || !time.interrupted()) {
            return plan(directory, time, states.saved(PastStates.PAST, time), end, present);
        }
        Source.Resolved ended = states.resolveAfterDdl(AFTER_DDL, request.time());
        WritesDuringDdl writes = new WritesDuringDdl(
                context,
                new Period(time.time(), ended.time()),
                states.saved(AFTER_DDL, ended).namespacesByUuid().keySet());
        try (ReplayedState replayed = new ReplayedState(
                states.sources().at(time.time()),
                writes::read,
                context.workspace().scratch(),
                warning -> context.output().warn(warning.replaceAll("\\p{Cc}", "?")))) {
            SavedState past = states.saved("before-ddl", replayed);
            if (isOnly(Selector.DROP_DATABASE)) {
                writes.warnOfNewCollections(scope, past.collections().keySet());
            }
            return plan(directory, time, past, end, present);
        }
    }

    private String untilName() {
        return (request.only().isPresent() ? "after-" : "until-")
                + Io.nameOf(request.until().map(Object::toString).orElse(""));
    }

    private List<CollectionPlan> plan(
            Path directory, Source.Resolved time, SavedState past, Optional<Source.Resolved> end, SavedState present) {
        Optional<SavedState> until = end.map(resolved -> states.saved(untilName(), resolved));
        Map<String, CollectionInfo> then = past.collections();
        if (then.isEmpty()) {
            throw new UndoException(
                    "No collection of " + String.join(", ", scope.names()) + " existed at " + time.description() + ".");
        }

        Map<String, CollectionInfo> atEnd = until.map(SavedState::collections).orElse(Map.of());
        if (!request.into().isEmpty()) {
            return copies(directory, past);
        }
        Map<String, CollectionInfo> now = present.collections();
        Map<BsonValue, String> pastNames = needsPastNames(then, now) ? past.namespacesByUuid() : Map.of();
        Targets targets = new Targets(scope, past, pastNames, then, isRewind() ? now : atEnd, now, context.output());
        // A read of a name that is a view now would go to the view.
        List<CollectionInfo> readable = then.values().stream()
                .filter(each -> !now.getOrDefault(each.namespace(), each).isView())
                .toList();
        List<CollectionPlan> plans;
        try {
            plans = targets.plans(directory);
        } catch (Targets.ObstacleException e) {
            // The history may have expired when the command is repeated.
            past.save(readable);
            until.ifPresent(state -> state.save(atEnd.values()));
            targets.saveLayouts();
            throw e;
        }
        if (isOnly(Selector.DROP_INDEXES)) {
            return plans.stream().map(plan -> context.write(plan, _ -> {})).toList();
        }
        // The layouts and these documents are all that needs the history, apart from lookups.
        past.save(readable);
        until.ifPresent(state -> state.save(atEnd.values()));
        if (request.only().isEmpty()) {
            new Listing(context.deployment(), scope, context.output())
                    .warnOfSeveralLines(new Period(
                            time.time(), end.map(Source.Resolved::time).orElseGet(context.deployment()::now)));
        }
        return plans.stream()
                .map(plan -> {
                    CollectionInfo original = then.getOrDefault(plan.namespace(), plan.collection());
                    if (!isRewind()) {
                        return context.writeUnlessChanged(
                                plan,
                                scope,
                                sink -> compare(plan, original, past, until, afterOutput(plan, end, sink)));
                    }
                    present.save(Stream.ofNullable(now.get(plan.namespace())).toList());
                    return context.write(plan, sink -> compare(plan, original, past, Optional.of(present), sink));
                })
                .toList();
    }

    /** A drop is undone as a period that ends without the collection, so the documents that were written since stay. */
    private boolean isRewind() {
        return request.until().isEmpty() && request.only().isEmpty();
    }

    private boolean isOnly(String operation) {
        return request.only().filter(only -> only.what().equals(operation)).isPresent();
    }

    /** Clients can write to the result of {@code $out} before its DDL operation has ended, and its state can be read. */
    private ChangeSink afterOutput(CollectionPlan plan, Optional<Source.Resolved> end, ChangeSink sink) {
        if (!isOnly(Selector.OUT)) {
            return sink;
        }
        Period period = new Period(
                context.deployment().clusterTime(request.until().orElseThrow()),
                end.orElseThrow().time());
        return new RecentWriteFilter(new Oplog(context.deployment()), plan.collection(), period, sink);
    }

    /** The names are on the primary shard, which a backup need not restore for collections that are still the same. */
    private boolean needsPastNames(Map<String, CollectionInfo> then, Map<String, CollectionInfo> now) {
        return scope.databases().stream().anyMatch(scope.names()::contains)
                || !then.keySet().equals(now.keySet())
                || !now.values().stream()
                        .allMatch(present -> present.continues(Objects.requireNonNull(then.get(present.namespace()))));
    }

    private void checkTimes(Source.Resolved time, Optional<Source.Resolved> end) {
        if (end.filter(Source.Resolved::interrupted).isPresent()) {
            throw new UndoException(
                    "A DDL operation was running at the time of --until. Choose a later time, or omit --until.");
        }
        if (end.filter(until -> until.time().compareTo(time.time()) <= 0).isPresent()) {
            throw new UndoException("--until must be later than --time.");
        }
        context.output()
                .result("Past state: " + time.description()
                        + (time.interrupted() && request.only().isEmpty()
                                ? ", just before the DDL operation that was running at " + request.time()
                                : ""));
    }

    private List<CollectionPlan> copies(Path directory, SavedState past) {
        List<CollectionInfo> originals = past.collections().values().stream()
                .filter(each -> !each.isView())
                .toList();
        UnaryOperator<String> target = namespace -> request.into().contains(".")
                ? request.into()
                : request.into() + "." + Namespace.parse(namespace).collection();
        Scope targets = new Scope(
                originals.stream().map(CollectionInfo::namespace).map(target).toList(), RawDocument.EMPTY);
        context.deployment().present(targets).read(StateReader::collections).stream()
                .findFirst()
                .ifPresent(existing -> {
                    throw new UndoException(existing.namespace() + " exists. Choose a new name for --into.");
                });
        past.save(originals);
        return originals.stream()
                .map(original -> {
                    Layout layout = original.isSharded() ? Layout.ofCopy(past, original) : Layout.NONE;
                    // A user who may not shard it gets an unsharded copy, unless that could leave a zone.
                    boolean sharded = original.isSharded() && (!layout.isDenied() || mayHaveZones());
                    CollectionInfo copy = original.asCopy(target.apply(original.namespace()), sharded);
                    CollectionPlan plan = new CollectionPlan(directory, copy, SchemaPlan.creating(copy, layout));
                    return context.write(plan, sink -> compare(plan, original, past, Optional.empty(), sink));
                })
                .toList();
    }

    private boolean mayHaveZones() {
        List<BsonDocument> shards = new ArrayList<>();
        return Failures.rejection(() ->
                                shards.addAll(context.deployment().endpoint().shards()))
                        .isPresent()
                || shards.stream()
                        .anyMatch(shard -> !Bsons.strings(shard, "tags").isEmpty());
    }

    private void compare(
            CollectionPlan plan,
            CollectionInfo original,
            SavedState past,
            Optional<SavedState> later,
            ChangeSink sink) {
        String namespace = original.namespace();
        Comparer.Rules rules = new Comparer.Rules(
                new Identity(plan.collection()),
                new Identity(original),
                !scope.filter().isEmpty(),
                request.equalIds());
        context.meter().begin("Comparing " + namespace, 0);
        try (SavedDocuments wanted = past.open(namespace);
                SavedDocuments expected =
                        later.map(state -> state.open(namespace)).orElse(SavedDocuments.NONE)) {
            new Comparer(rules, wanted, expected, sink, context.meter())
                    .run(context.workspace().scratch().resolve("digests"));
        }
    }
}
