package io.ostraka.sharding.config.collections;

import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.ColocationGroup;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.catalog.ZoneGuard;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.Zones;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code colocateWith} option of {@code shardCollection}.
 *
 * @param target the collection whose group to join; empty to leave the group
 * @param fields {@code colocateFields}, the length of the shared prefix
 */
@NullMarked
record ColocationOption(Optional<Namespace> target, OptionalInt fields) {
    private static final String WITH = "colocateWith";

    static Optional<ColocationOption> parse(Fields command) {
        OptionalInt fields = command.count("colocateFields");
        Optional<ColocationOption> option = command.value(WITH)
                .map(value -> new ColocationOption(
                        BsonBoolean.FALSE.equals(value)
                                ? Optional.empty()
                                : Optional.of(Namespace.parse(command.requiredString(WITH))),
                        fields));
        if (fields.isPresent()
                && (fields.getAsInt() == 0
                        || option.flatMap(ColocationOption::target).isEmpty())) {
            throw ErrorCode.INVALID_OPTIONS.because("colocateFields must be positive, and requires colocateWith");
        }
        return option;
    }

    /** Returns the group to join, which may so far consist of the target alone. Throws if the collection does not fit it. */
    Optional<ColocationGroup> resolve(ConfigServices services, Zones zones, Namespace namespace, ShardKey key) {
        return target.map(name -> {
            ClusterCatalog catalog = services.catalog();
            if (!name.database().equals(namespace.database()) || name.equals(namespace) || name.isSystem()) {
                throw ErrorCode.INVALID_OPTIONS.because(
                        "colocateWith must name another collection of database '%s'", namespace.database());
            }
            CollectionRow other = catalog.collection(name)
                    .filter(row -> !row.isUnsplittable())
                    .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_SHARDED.because(
                            "Cannot colocate with '%s': it is not sharded", name));
            ColocationGroup group = ColocationGroup.of(catalog, name)
                    .orElseGet(
                            () -> new ColocationGroup(fields.orElse(sharedFields(key, other.key())), List.of(other)));
            if (!key.placesAlike(other.key(), group.fields())
                    && key.withHashVersion(other.key().hashVersion()).placesAlike(other.key(), group.fields())) {
                throw ErrorCode.INVALID_OPTIONS.because(
                        "Cannot colocate '%s' with '%s': '%s' uses the hash function of an older data format. Unshard it, drop and recreate its hashed indexes, then shard it again.",
                        namespace, name, key.hashVersion().compareTo(other.key().hashVersion()) < 0 ? namespace : name);
            }
            if (fields.orElse(group.fields()) != group.fields() || !key.placesAlike(other.key(), group.fields())) {
                throw ErrorCode.INVALID_OPTIONS.because(
                        "Cannot colocate key %s with key %s of '%s' on %d field(s). Both need that many, hashed alike and without defaults.",
                        key, other.key(), name, group.fields());
            }
            if (group.member(namespace).isEmpty()) {
                ColocationGroup.reject(catalog, namespace, "change the group of");
            }
            for (Namespace each : List.of(namespace, name)) {
                zones.rows(each)
                        .forEach(zone -> group.checkZoneRange(each, zone.getDocument("min"), zone.getDocument("max")));
            }
            if (group.member(namespace).isEmpty() && ZoneGuard.isZoned(catalog, name)) {
                ZoneGuard.checkIndexesAreZoned(catalog, namespace);
            }
            checkStable(other);
            return group;
        });
    }

    /** Returns the number of leading fields with equal names, and at least one. */
    private static int sharedFields(ShardKey one, ShardKey other) {
        return Math.max(1, (int) IntStream.range(0, Math.min(one.size(), other.size()))
                .takeWhile(i -> one.fields().get(i).equals(other.fields().get(i)))
                .count());
    }

    private static void checkStable(CollectionRow collection) {
        if (Reshardings.isMarked(collection) || collection.defragmentation().isPresent()) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Cannot colocate '%s' during its resharding or defragmentation", collection.namespace());
        }
    }

    /** Records a sharded collection's membership, and returns whether it has joined. The caller excludes other changes of groups and zones. */
    boolean store(ConfigServices services, Zones zones, CollectionRow collection) {
        ColocationGroup group = resolve(services, zones, collection.namespace(), collection.key())
                .orElse(null);
        if (group == null) {
            services.changes().leaveGroup(collection.namespace());
        } else if (group.member(collection.namespace()).isEmpty()) {
            checkStable(collection);
            boolean isNew = group.members().size() == 1;
            BsonDocument membership = isNew
                    ? new BsonDocument("group", new BsonObjectId(services.ids().objectId()))
                            .append("fields", new BsonInt32(group.fields()))
                    : group.leader().document().getDocument(ColocationGroup.FIELD);
            for (CollectionRow member : isNew ? List.of(group.leader(), collection) : List.of(collection)) {
                BsonTimestamp joined = services.store().tick();
                var _ = services.changes().edit(member.namespace(), stored -> {
                    CollectionRow now = CollectionRow.of(stored);
                    checkStable(now);
                    if (!now.uuid().equals(member.uuid()) || now.isUnsplittable()) {
                        throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because(
                                "'%s' was changed during the operation. Retry the operation.", member.namespace());
                    }
                    stored.put(ColocationGroup.FIELD, membership.clone().append("joined", joined));
                });
            }
            return true;
        }
        return false;
    }
}
