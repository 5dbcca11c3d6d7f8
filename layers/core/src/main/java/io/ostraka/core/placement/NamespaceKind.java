package io.ostraka.core.placement;

import org.jspecify.annotations.NullMarked;

/** Classifies namespaces by how the server uses them. A new internal collection must be listed here. */
@NullMarked
public enum NamespaceKind {
    ORDINARY,
    /** The buckets of a time series. */
    BUCKETS,
    /** The profiler's output. */
    PROFILE,
    /** State that only the server may change. */
    INTERNAL,
    /** Users, roles and the shard identity. */
    IDENTITY,
    /** The sharding catalog and the state of migrations. The names are ordinary outside a sharded cluster. */
    SHARDING,
    /** Settings and samples, which the server can do without. */
    SETTINGS;

    public static NamespaceKind of(Namespace namespace) {
        String name = namespace.collection();
        if (name.startsWith("system.buckets.")) {
            return BUCKETS;
        }
        if (name.startsWith("system.resharding.") || GlobalIndex.holdsEntries(namespace)) {
            return INTERNAL;
        }
        if (name.equals("system.profile")) {
            return PROFILE;
        }
        return switch (namespace.database()) {
            case "admin" -> inAdmin(name);
            case "config" -> inConfig(name);
            case "local" -> name.startsWith("replset.") ? SETTINGS : ORDINARY;
            default -> ORDINARY;
        };
    }

    private static NamespaceKind inAdmin(String name) {
        return switch (name) {
            case "system.replset" -> INTERNAL;
            case "system.roles", "system.users", "system.version" -> IDENTITY;
            default -> ORDINARY;
        };
    }

    private static NamespaceKind inConfig(String name) {
        return switch (name) {
            case "decidedTransactions",
                    "preparedParts",
                    "preparedTransactions",
                    "transaction_coordinators",
                    "transactionParts",
                    "transactions" -> INTERNAL;
            case "actionlog",
                    "boundZones",
                    "changelog",
                    "chunkDeletions",
                    "chunks",
                    "collections",
                    "coordinators",
                    "databases",
                    "departures",
                    "donations",
                    "hosts",
                    "loadMoves",
                    "mongos",
                    "movePlans",
                    "placementHistory",
                    "rangeDeletions",
                    "receipts",
                    "replicaSets",
                    "reshardingOperations",
                    "shards",
                    "tenantZones",
                    "userAdoptions",
                    "version",
                    "zoneDepartures" -> SHARDING;
            case "sampledQueries", "settings", "tags" -> SETTINGS;
            default -> name.startsWith("localResharding") ? SHARDING : ORDINARY;
        };
    }
}
