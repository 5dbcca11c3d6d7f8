/**
 * A whole cluster under a seed: its programs as they are, and a simulated order of everything around them.
 *
 * <p><b>Way through.</b> {@link io.ostraka.acceptance.simulation.SimulationTest} makes a {@code World} a seed: members, a router
 * and clients, all of whose threads belong to one {@code Scheduler}. It runs one thread at a time, in an order the seed draws, and
 * moves the clock on when all wait. {@code SimulatedGroup} stands for replica sets whose leaders are lost between any two steps,
 * {@code Failures} say when. A {@code Scenario} is one life of a collection, judged at all times and at its end.
 *
 * <p><b>What is not simulated.</b> RocksDB runs as it is, in memory. Members of a set have one store, so nobody reads old state from
 * a leader that was replaced without knowing it; Raft's own faults are those of {@code acceptance.replication}, with real
 * processes.
 */
package io.ostraka.acceptance.simulation;
