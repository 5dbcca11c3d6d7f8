package io.ostraka.undo.run;

import io.ostraka.node.catalog.ListedOptions;
import io.ostraka.sync.client.Output;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Layout;
import io.ostraka.undo.plan.SavedState;
import io.ostraka.undo.plan.SchemaPlan;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.UndoException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which collections an undo writes to, and which of them it creates.
 *
 * @param then the collections of the past state
 * @param atEnd those at the end of the period that is undone; for a rewind, the present ones
 */
@NullMarked
record Targets(
        Scope scope,
        SavedState past,
        Map<String, CollectionInfo> then,
        Map<String, CollectionInfo> atEnd,
        Map<String, CollectionInfo> now,
        Output output) {
    List<CollectionPlan> plans(Path directory) {
        scope.names().stream()
                .filter(name -> name.contains(".") && !then.containsKey(name) && !atEnd.containsKey(name))
                .findFirst()
                .ifPresent(name -> {
                    throw new UndoException(name + " existed neither at that time nor later.");
                });
        return Stream.concat(then.keySet().stream(), atEnd.keySet().stream())
                .distinct()
                .sorted()
                .flatMap(namespace -> plan(directory, namespace).stream())
                .toList();
    }

    private Optional<CollectionPlan> plan(Path directory, String namespace) {
        CollectionInfo before = then.get(namespace);
        CollectionInfo present = now.get(namespace);
        if (present == null) {
            if (before == null || atEnd.containsKey(namespace)) {
                return leaveOut(namespace + " was dropped after the time of --until");
            }
            return before.isView() && !isWhole() ? Optional.empty() : Optional.of(creating(directory, before));
        }
        if (present.isView() || (before != null && before.isView())) {
            boolean changed = before != null && !before.options().equals(present.options());
            return changed || scope.names().contains(namespace)
                    ? leaveOut(namespace + " is or was a view, and only a dropped view is restored")
                    : Optional.empty();
        }
        if (before == null) {
            output.warn(
                    namespace
                            + " did not exist at that time, so its documents in the scope will be deleted. If it was renamed since, rename it back instead.");
            return Optional.of(new CollectionPlan(directory, present, SchemaPlan.NOTHING));
        }
        return Optional.of(existing(directory, before, present));
    }

    private CollectionPlan existing(Path directory, CollectionInfo before, CollectionInfo present) {
        if (!isWhole()) {
            return new CollectionPlan(directory, present, SchemaPlan.NOTHING);
        }
        // An application that writes to a dropped collection creates it again, unsharded and without options.
        boolean recreated = !before.hasSameUuid(present) && present.sharding().isEmpty();
        boolean sameOptions = ListedOptions.areEquivalent(before.creationOptions(), present.creationOptions());
        if (recreated && !sameOptions) {
            // The history may have expired when the command is repeated.
            var _ = Layout.of(past, before);
            past.save(then.values());
            throw new UndoException(before.namespace() + " was created again with other options than "
                    + before.options().toJson()
                    + ". Rename it to outside the scope and repeat the command, or use --into.");
        }
        if (recreated && before.isSharded()) {
            return creating(directory, before);
        }
        if (!sameOptions) {
            output.warn(before.namespace() + " keeps its present options. They were "
                    + before.options().toJson() + ".");
        }
        List<CollectionInfo> later = Stream.concat(Stream.of(present), Stream.ofNullable(atEnd.get(before.namespace())))
                .toList();
        return new CollectionPlan(directory, present, SchemaPlan.missingIndexes(before, later));
    }

    private CollectionPlan creating(Path directory, CollectionInfo before) {
        return new CollectionPlan(directory, before, SchemaPlan.creating(before, Layout.of(past, before)));
    }

    private boolean isWhole() {
        return scope.filter().isEmpty();
    }

    private Optional<CollectionPlan> leaveOut(String reason) {
        output.warn(reason + ". It is left as it is.");
        return Optional.empty();
    }
}
