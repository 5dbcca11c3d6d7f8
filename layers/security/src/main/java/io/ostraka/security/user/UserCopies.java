package io.ostraka.security.user;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a shard's copies of cluster users equal to the originals. A copy has the {@code userId} of its original. One document
 * lists the copies, so that a drop can be told from a user of the shard's own, and holds the time of the latest change.
 */
@NullMarked
public final class UserCopies {
    static final BsonString STATE_ID = new BsonString("clusterUsers");
    static final String CHANGED_AT = "changedAt";

    private static final String COMMAND = "_shardsvrFollowUsers";
    private static final String CLUSTER_ID = "clusterId";
    private static final String COPIES = "copies";
    private static final String ADDED = "added";
    private static final BsonString ROOT = new BsonString("admin.root");
    private static final String USER_ID = "userId";

    private UserCopies() {}

    /**
     * Builds the command for a shard that has users with the given {@code _id}s, from the config servers' store.
     *
     * @param addRoots whether the shard also gets every user with the role root, because no operator has set it up
     */
    public static BsonDocument request(
            UserStore.Reader cluster, List<BsonValue> shardUsers, boolean addRoots, long changedAt) {
        List<BsonDocument> roots = addRoots
                ? cluster.all(UserStore.USERS).stream()
                        .filter(user -> QualifiedName.rolesOf(user).stream()
                                .anyMatch(role -> role.id().equals(ROOT)))
                        .toList()
                : List.of();
        List<BsonDocument> users = Stream.concat(
                        shardUsers.stream().flatMap(id -> cluster.get(UserStore.USERS, id).stream()), roots.stream())
                .distinct()
                .toList();
        return new BsonDocument(COMMAND, new BsonInt32(1))
                .append(
                        CLUSTER_ID,
                        cluster.all(new Namespace("config", "version")).stream()
                                .findFirst()
                                .map(version -> version.get(CLUSTER_ID))
                                .orElse(BsonNull.VALUE))
                .append(CHANGED_AT, new BsonTimestamp(changedAt))
                .append("users", new BsonArray(users))
                .append(ADDED, new BsonArray(roots))
                .append("roles", new BsonArray(customRoles(cluster, users)));
    }

    static Command<?> command(UserStore store) {
        return CommandSpec.internal(COMMAND, CommandRequirements.Kind.WRITE, Fields::ignoreUnknown)
                .handle((fields, operation) -> store.write(operation, shard -> {
                    follow(fields.body().toBson(), shard);
                    return new BsonDocument();
                }));
    }

    private static void follow(BsonDocument request, UserStore.Writer shard) {
        BsonTimestamp changedAt = request.getTimestamp(CHANGED_AT);
        // The copies of a cluster that the replica set has left are its own users now.
        Optional<BsonDocument> state = shard.get(UserStore.VERSIONS, STATE_ID)
                .filter(stored -> Objects.equals(request.get(CLUSTER_ID), stored.get(CLUSTER_ID)));
        if (state.filter(stored -> stored.getTimestamp(CHANGED_AT).compareTo(changedAt) > 0)
                .isPresent()) {
            return;
        }
        Map<BsonValue, BsonDocument> originals = byField(request.getArray("users"), USER_ID);
        Set<BsonValue> known = copyIds(state);
        List<BsonDocument> copies = new ArrayList<>();
        for (BsonDocument user : shard.all(UserStore.USERS)) {
            BsonDocument original = originals.get(user.get(USER_ID));
            if (original != null) {
                copies.add(original);
                putIfDifferent(shard, UserStore.USERS, original);
            } else if (known.contains(user.get(USER_ID))) {
                shard.delete(UserStore.USERS, user.getString("_id"));
            }
        }
        for (BsonValue added : request.getArray(ADDED, new BsonArray())) {
            if (shard.get(UserStore.USERS, added.asDocument().getString("_id")).isEmpty()) {
                copies.add(added.asDocument());
                shard.put(UserStore.USERS, added.asDocument());
            }
        }
        followRoles(copies, byField(request.getArray("roles"), "_id"), shard);
        putIfDifferent(
                shard,
                UserStore.VERSIONS,
                new BsonDocument("_id", STATE_ID)
                        .append(CLUSTER_ID, request.get(CLUSTER_ID))
                        .append(CHANGED_AT, changedAt)
                        .append(
                                COPIES,
                                new BsonArray(copies.stream()
                                        .map(user -> user.get(USER_ID))
                                        .toList())));
    }

    /** Stores the cluster's definition of every role that the holders have or inherit, and removes it from the map. */
    private static void followRoles(
            List<BsonDocument> holders, Map<BsonValue, BsonDocument> roles, UserStore.Writer shard) {
        for (BsonDocument holder : holders) {
            for (QualifiedName name : QualifiedName.rolesOf(holder)) {
                BsonDocument role = roles.remove(name.id());
                if (role != null) {
                    putIfDifferent(shard, UserStore.ROLES, role);
                    followRoles(List.of(role), roles, shard);
                }
            }
        }
    }

    private static Map<BsonValue, BsonDocument> byField(BsonArray documents, String field) {
        return documents.stream()
                .map(BsonValue::asDocument)
                .filter(document -> document.containsKey(field))
                .collect(Collectors.toMap(document -> document.get(field), document -> document, (first, _) -> first));
    }

    private static void putIfDifferent(UserStore.Writer shard, Namespace collection, BsonDocument document) {
        if (!shard.get(collection, document.getString("_id")).equals(Optional.of(document))) {
            shard.put(collection, document);
        }
    }

    private static Set<BsonValue> copyIds(Optional<BsonDocument> state) {
        return new HashSet<>(state.map(stored -> stored.getArray(COPIES)).orElseGet(BsonArray::new));
    }

    private static List<BsonDocument> customRoles(UserStore.Reader store, List<BsonDocument> users) {
        return new RoleGraph(store)
                .customRoles(users.stream()
                        .flatMap(user -> QualifiedName.rolesOf(user).stream())
                        .toList());
    }

    /** Returns a writer that rejects changes to copies and their roles, which the cluster would revert. It allows drops. */
    static UserStore.Writer protecting(UserStore.Writer shard) {
        Set<BsonValue> ids = copyIds(shard.get(UserStore.VERSIONS, STATE_ID));
        if (ids.isEmpty()) {
            return shard;
        }
        List<BsonDocument> copies = shard.all(UserStore.USERS).stream()
                .filter(user -> ids.contains(user.get(USER_ID)))
                .toList();
        return new Protected(shard, Map.of(UserStore.USERS, copies, UserStore.ROLES, customRoles(shard, copies)));
    }

    private record Protected(UserStore.Writer shard, Map<Namespace, List<BsonDocument>> copies)
            implements UserStore.Writer {
        @Override
        public void put(Namespace collection, BsonDocument document) {
            BsonString id = document.getString("_id");
            if (copies.getOrDefault(collection, List.of()).stream()
                    .anyMatch(copy -> copy.getString("_id").equals(id) && !copy.equals(document))) {
                throw ErrorCode.ILLEGAL_OPERATION.because(
                        "Cannot change '%s' on this shard, because it is a copy of the cluster's. Change it through a router, or create another one here.",
                        id.getValue());
            }
            shard.put(collection, document);
        }

        @Override
        public void delete(Namespace collection, BsonValue id) {
            shard.delete(collection, id);
        }

        @Override
        public Optional<BsonDocument> get(Namespace collection, BsonValue id) {
            return shard.get(collection, id);
        }

        @Override
        public List<BsonDocument> all(Namespace collection) {
            return shard.all(collection);
        }
    }
}
