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
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which collections an undo writes to, and which of them it creates.
 *
 * @param pastNames see {@link SavedState#namespacesByUuid}
 * @param then the collections of the past state
 * @param atEnd those at the end of the period that is undone; for a rewind, the present ones
 */
@NullMarked
record Targets(
        Scope scope,
        SavedState past,
        Map<BsonValue, String> pastNames,
        Map<String, CollectionInfo> then,
        Map<String, CollectionInfo> atEnd,
        Map<String, CollectionInfo> now,
        Output output) {
    /** The user must rename a collection before the undo can run. */
    static final class ObstacleException extends UndoException {
        ObstacleException(String message) {
            super(message);
        }
    }

    /** Saves the layouts that the undo can need once an obstacle is gone. */
    void saveLayouts() {
        then.values().stream()
                .filter(before -> Optional.ofNullable(now.get(before.namespace()))
                        .filter(present -> present.continues(before))
                        .isEmpty())
                .forEach(before -> Layout.of(past, before));
    }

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
                return leaveOut(namespace + " was dropped or renamed after the time of --until");
            }
            return before.isView() && !isWhole() ? Optional.empty() : Optional.of(creating(directory, before));
        }
        if (present.isView() || (before != null && before.isView())) {
            boolean changed = before != null && !before.options().equals(present.options());
            return changed || scope.names().contains(namespace)
                    ? leaveOut(namespace + " is or was a view, and only a dropped view is restored")
                    : Optional.empty();
        }
        checkNotRenamed(present);
        if ((before == null || !present.continues(before)) && past.wasInOtherDatabase(present)) {
            throw renamed("A collection of another database", present);
        }
        if (before == null) {
            output.warn(namespace + " did not exist at that time, so its documents in the scope will be deleted.");
            return Optional.of(new CollectionPlan(directory, present, SchemaPlan.NOTHING));
        }
        return Optional.of(existing(directory, before, present));
    }

    /** A renamed collection's documents would count as new and be deleted, although no other collection has them. */
    private void checkNotRenamed(CollectionInfo present) {
        present.uuids().stream()
                .flatMap(uuid -> Stream.ofNullable(pastNames.get(uuid)))
                .filter(name -> !name.equals(present.namespace()))
                .findFirst()
                .ifPresent(name -> {
                    throw renamed(name, present);
                });
    }

    private static ObstacleException renamed(String source, CollectionInfo present) {
        return new ObstacleException(
                source + " was renamed to " + present.namespace()
                        + " since, and the undo would delete its documents. Rename it back and repeat the command, or use --into.");
    }

    private CollectionPlan existing(Path directory, CollectionInfo before, CollectionInfo present) {
        if (Optional.ofNullable(atEnd.get(before.namespace()))
                .filter(later -> !later.continues(before))
                .isPresent()) {
            output.warn(
                    before.namespace()
                            + " was created again or replaced since, so its new documents in the scope will be deleted. They may exist nowhere else.");
        }
        if (!isWhole()) {
            return new CollectionPlan(directory, present, SchemaPlan.NOTHING);
        }
        // An application that writes to a dropped collection creates it again, unsharded and without options.
        boolean recreated = !present.continues(before) && present.sharding().isEmpty();
        boolean sameOptions = ListedOptions.areEquivalent(before.creationOptions(), present.creationOptions());
        if (recreated && !sameOptions) {
            throw new ObstacleException(before.namespace() + " was created again with other options than "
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
        Layout layout = recreated && before.isMoved() ? layout(before) : Layout.NONE;
        return new CollectionPlan(directory, present, SchemaPlan.missingIndexes(before, later, layout));
    }

    private CollectionPlan creating(Path directory, CollectionInfo before) {
        return new CollectionPlan(directory, before, SchemaPlan.creating(before, layout(before)));
    }

    private Layout layout(CollectionInfo before) {
        Layout layout = Layout.of(past, before);
        if (layout.isDenied() && before.isSharded()) {
            output.warn(
                    "This user cannot read the placement of " + before.namespace()
                            + ". To keep it, repeat the command as a user with the role clusterManager before the history expires.");
        } else if (layout.isDenied() && before.isMoved()) {
            output.warn(
                    before.namespace()
                            + " was moved to a shard, but returns on the primary shard, because this user lacks the role clusterManager.");
        } else if (layout.isExpired() && !before.sharding().isEmpty()) {
            output.warn("No source has the placement of " + before.namespace()
                    + " any more. It returns without its former shards, zones, colocation and balancing settings.");
        }
        return layout;
    }

    private boolean isWhole() {
        return scope.filter().isEmpty();
    }

    private Optional<CollectionPlan> leaveOut(String reason) {
        output.warn(reason + ". It is left as it is.");
        return Optional.empty();
    }
}
