package io.ostraka.query.index;

import io.ostraka.core.key.HashVersion;
import io.ostraka.core.path.FieldPath;
import java.util.Optional;

/** One field of an index's or a shard key's pattern. Equality ignores the hash version, which users do not specify. */
public record IndexField(FieldPath path, Kind kind, Optional<HashVersion> assignedHash) {
    public IndexField(FieldPath path, Kind kind) {
        this(path, kind, Optional.empty());
    }

    /** The last part of the path of a wildcard. */
    static final String WILDCARD = "$**";

    /** What no index has a field of, as no field of one begins with {@code $}: who asks for it looks at documents. */
    public static final IndexField OF_DOCUMENTS = new IndexField(FieldPath.of("$"), Kind.ASCENDING);

    /** What of the field's values is in the keys. */
    public enum Kind {
        ASCENDING,
        DESCENDING,
        HASHED,
        /** Words of several fields. */
        TEXT,
        /** Cells of a plane. */
        PLANAR,
        /** Cells of the earth's surface. */
        SPHERE
    }

    public boolean isDescending() {
        return kind == Kind.DESCENDING;
    }

    public boolean isHashed() {
        return kind == Kind.HASHED;
    }

    /** Whether it stands for all fields, or all below one. */
    public boolean isWildcard() {
        return path.last().equals(WILDCARD);
    }

    /** Whether its part of a key is the value itself. */
    public boolean isValue() {
        return (kind == Kind.ASCENDING || kind == Kind.DESCENDING) && !isWildcard();
    }

    /** Whether one value may have several parts of keys, made of it. */
    boolean isDerived() {
        return isWildcard() || kind == Kind.TEXT || isGeo();
    }

    /** Whether it is about places. */
    public boolean isGeo() {
        return kind == Kind.PLANAR || kind == Kind.SPHERE;
    }

    public HashVersion hashVersion() {
        return assignedHash.orElse(HashVersion.V1);
    }

    /** Assigns the hash function, unless this field is not hashed or already has one. */
    public IndexField assignHash(HashVersion version) {
        return isHashed() && assignedHash.isEmpty()
                ? new IndexField(path, kind, Optional.of(version.forIndex()))
                : this;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof IndexField that && path.equals(that.path) && kind == that.kind;
    }

    @Override
    public int hashCode() {
        return 31 * path.hashCode() + kind.ordinal();
    }
}
