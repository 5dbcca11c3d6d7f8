package io.ostraka.acceptance.power;

import java.util.List;

/** The kinds of {@link Deployment}. Each replica set has three members. */
enum Topology {
    REPLICA_SET,
    SHARDED;

    List<String> replicaSets() {
        return this == SHARDED ? List.of("config", "shard0", "shard1") : List.of("rs0");
    }

    /** Shards release ranges and abandoned transactions early, so that both workloads continue soon after a cut. */
    List<String> options(String replicaSet) {
        return switch (replicaSet) {
            case "rs0" -> List.of();
            case "config" -> List.of("--configsvr");
            default ->
                List.of(
                        "--shardsvr",
                        "--setParameter",
                        "orphanCleanupDelaySecs=0",
                        "--setParameter",
                        "transactionLifetimeLimitSeconds=15");
        };
    }

    @Override
    public String toString() {
        return this == SHARDED ? "sharded cluster" : "replica set";
    }
}
