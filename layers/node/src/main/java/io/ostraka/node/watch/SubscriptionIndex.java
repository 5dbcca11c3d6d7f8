package io.ostraka.node.watch;

import io.ostraka.command.watch.ChangeStreamRequest;
import io.ostraka.command.watch.EventCondition;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.change.OplogRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Finds the subscriptions that an oplog entry may concern, by namespace and by equality conditions. Not thread-safe. */
@NullMarked
final class SubscriptionIndex {
    /** A collection, a database, or everything. */
    private record Scope(Optional<String> database, Optional<String> collection) {
        static final Scope ALL = new Scope(Optional.empty(), Optional.empty());

        static Scope of(ChangeStreamRequest request) {
            return new Scope(request.database(), request.collection());
        }
    }

    /** The subscriptions of one scope. */
    private static final class Group {
        final Set<Subscription> all = new LinkedHashSet<>();
        final Set<Subscription> withoutTerms = new LinkedHashSet<>();
        final Map<String, Map<KeyString, Set<Subscription>>> byPath = new LinkedHashMap<>();

        void addCandidates(EventFields fields, Set<Subscription> found) {
            found.addAll(withoutTerms);
            byPath.forEach((path, byValue) -> fields.apply(path)
                    .orElseGet(byValue::keySet)
                    .forEach(key -> found.addAll(byValue.getOrDefault(key, Set.of()))));
        }
    }

    private final Map<Scope, Group> groups = new LinkedHashMap<>();

    boolean isEmpty() {
        return groups.isEmpty();
    }

    List<Subscription> all() {
        return groups.values().stream().flatMap(group -> group.all.stream()).toList();
    }

    void add(Subscription subscription) {
        Group group = groups.computeIfAbsent(Scope.of(subscription.request()), _ -> new Group());
        group.all.add(subscription);
        Optional<List<EventCondition.In>> terms = subscription.condition().indexTerms();
        if (terms.isEmpty()) {
            group.withoutTerms.add(subscription);
        }
        for (EventCondition.In term : terms.orElse(List.of())) {
            for (KeyString key : term.values().keySet()) {
                group.byPath
                        .computeIfAbsent(term.path(), _ -> new LinkedHashMap<>())
                        .computeIfAbsent(key, _ -> new LinkedHashSet<>(2))
                        .add(subscription);
            }
        }
    }

    void remove(Subscription subscription) {
        groups.computeIfPresent(Scope.of(subscription.request()), (_, group) -> {
            group.all.remove(subscription);
            group.withoutTerms.remove(subscription);
            for (EventCondition.In term : subscription.condition().indexTerms().orElse(List.of())) {
                group.byPath.computeIfPresent(term.path(), (_, byValue) -> {
                    term.values().keySet().forEach(key -> remove(byValue, key, subscription));
                    return byValue.isEmpty() ? null : byValue;
                });
            }
            return group.all.isEmpty() ? null : group;
        });
    }

    private static void remove(Map<KeyString, Set<Subscription>> byValue, KeyString key, Subscription subscription) {
        byValue.computeIfPresent(key, (_, holders) -> {
            holders.remove(subscription);
            return holders.isEmpty() ? null : holders;
        });
    }

    /** Returns every subscription whose stream has an event for the entry, and possibly others. */
    Set<Subscription> concernedBy(OplogRow row) {
        Set<Subscription> found = new LinkedHashSet<>();
        OplogRow.Header header = row.header();
        if (header.moved()) {
            return found;
        }
        if (header.kind() == OplogRow.Kind.COMMAND || header.kind() == OplogRow.Kind.NOOP) {
            // A DDL operation can end a stream, whatever its filter is.
            for (Namespace namespace : ChangeEvents.namespacesOfCommand(header)) {
                groupsOf(namespace).forEach(group -> found.addAll(group.all));
            }
            return found;
        }
        EventFields fields = new EventFields(row);
        groupsOf(header.namespace()).forEach(group -> group.addCandidates(fields, found));
        found.removeIf(candidate -> !candidate.condition().mayMatch(fields));
        return found;
    }

    private List<Group> groupsOf(Namespace namespace) {
        Optional<String> database = Optional.of(namespace.database());
        List<Group> found = new ArrayList<>();
        for (Scope scope : List.of(
                new Scope(database, Optional.of(namespace.collection())),
                new Scope(database, Optional.empty()),
                Scope.ALL)) {
            Group group = groups.get(scope);
            if (group != null && group.all.iterator().next().request().concerns(namespace)) {
                found.add(group);
            }
        }
        return found;
    }
}
