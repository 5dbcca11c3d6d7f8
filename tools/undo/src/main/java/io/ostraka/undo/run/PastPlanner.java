package io.ostraka.undo.run;

import static io.ostraka.sync.client.Bsons.doc;
import static io.ostraka.sync.client.Bsons.flag;
import static io.ostraka.sync.client.Bsons.text;

import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import io.ostraka.undo.file.Io;
import io.ostraka.undo.file.RecordFile;
import io.ostraka.undo.plan.ChangeSink;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Comparer;
import io.ostraka.undo.plan.EqualIds;
import io.ostraka.undo.plan.Identity;
import io.ostraka.undo.plan.Layout;
import io.ostraka.undo.plan.SavedDocuments;
import io.ostraka.undo.plan.SavedState;
import io.ostraka.undo.plan.SchemaPlan;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.Source;
import io.ostraka.undo.source.Sources;
import io.ostraka.undo.source.StateReader;
import io.ostraka.undo.source.UndoException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** Plans a return to a past state: a rewind, the undoing of a period, or a copy. Single-use. */
@NullMarked
public final class PastPlanner implements Planner {
    /**
     * The options that select the plan.
     *
     * @param until the end of the period to undo; empty for a rewind
     * @param into the collection or database for a copy; empty to write in place
     */
    public record Request(
            Scope scope, RequestedTime time, Optional<RequestedTime> until, String into, EqualIds equalIds) {
        /** Describes the options that can change while the saved past state stays the same. */
        public String mode() {
            return until.map(Object::toString).orElse("") + " " + equalIds + " " + into;
        }
    }

    private final Context context;
    private final Sources sources;
    private final Request request;
    private final Scope scope;

    public PastPlanner(Context context, Sources sources, Request request) {
        this.context = context;
        this.sources = sources;
        this.request = request;
        scope = request.scope();
    }

    @Override
    public List<CollectionPlan> plan(Path directory) {
        Source.Resolved time = resolve("past", request.time());
        String untilName =
                "until-" + Io.nameOf(request.until().map(Object::toString).orElse(""));
        Optional<Source.Resolved> end = request.until().map(requested -> resolve(untilName, requested));
        checkTimes(time, end);
        SavedState past = saved("past", time);
        Optional<SavedState> until = end.map(resolved -> saved(untilName, resolved));
        Map<String, CollectionInfo> then = past.collections();
        if (then.isEmpty()) {
            throw new UndoException(
                    "No collection of " + String.join(", ", scope.names()) + " existed at " + time.description() + ".");
        }

        Map<String, CollectionInfo> atEnd = until.map(SavedState::collections).orElse(Map.of());
        SavedState present = new SavedState(
                context.workspace().scratch().resolve("present"),
                context.deployment().present(scope),
                scope,
                context.meter());
        if (!request.into().isEmpty()) {
            return copies(directory, past);
        }
        Map<String, CollectionInfo> now = present.collections();
        Map<BsonValue, String> pastNames = needsPastNames(then, now) ? past.namespacesByUuid() : Map.of();
        Targets targets =
                new Targets(scope, past, pastNames, then, until.isPresent() ? atEnd : now, now, context.output());
        List<CollectionPlan> plans;
        try {
            plans = targets.plans(directory);
        } catch (Targets.ObstacleException e) {
            // The history may have expired when the command is repeated.
            past.save(then.values());
            until.ifPresent(state -> state.save(atEnd.values()));
            targets.saveLayouts();
            throw e;
        }
        // The layouts and these documents are all that needs the history, apart from lookups.
        past.save(then.values());
        until.ifPresent(state -> state.save(atEnd.values()));
        return plans.stream()
                .map(plan -> {
                    if (until.isPresent()) {
                        return context.writeUnlessChanged(
                                plan,
                                scope,
                                sink -> compare(
                                        plan,
                                        then.getOrDefault(plan.namespace(), plan.collection()),
                                        past,
                                        until,
                                        sink));
                    }
                    present.save(Stream.ofNullable(now.get(plan.namespace())).toList());
                    return context.write(
                            plan,
                            sink -> compare(
                                    plan,
                                    then.getOrDefault(plan.namespace(), plan.collection()),
                                    past,
                                    Optional.of(present),
                                    sink));
                })
                .toList();
    }

    /** The names are on the primary shard, which a backup need not restore for collections that are still the same. */
    private boolean needsPastNames(Map<String, CollectionInfo> then, Map<String, CollectionInfo> now) {
        return scope.databases().stream().anyMatch(scope.names()::contains)
                || !then.keySet().equals(now.keySet())
                || !now.values().stream()
                        .allMatch(present -> present.continues(Objects.requireNonNull(then.get(present.namespace()))));
    }

    /** Resolves a time once, because the sources may not cover it when the command is repeated. */
    private Source.Resolved resolve(String name, RequestedTime requested) {
        Path path = context.workspace().directory().resolve(name).resolve("time");
        if (!Files.exists(path)) {
            Source.Resolved resolved = sources.resolve(requested);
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
                        + (time.interrupted()
                                ? ", just before the DDL operation that was running at " + request.time()
                                : ""));
    }

    private SavedState saved(String name, Source.Resolved time) {
        return new SavedState(
                context.workspace().directory().resolve(name), sources.at(time.time()), scope, context.meter());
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
                    CollectionInfo copy = original.asCopy(target.apply(original.namespace()));
                    CollectionPlan plan = new CollectionPlan(directory, copy, SchemaPlan.creating(copy, Layout.NONE));
                    return context.write(plan, sink -> compare(plan, original, past, Optional.empty(), sink));
                })
                .toList();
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
