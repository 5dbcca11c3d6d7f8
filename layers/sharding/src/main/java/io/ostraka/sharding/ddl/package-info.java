/**
 * DDL operations that involve several shards; see docs/internals/ddl.md.
 *
 * <p>A {@link io.ostraka.sharding.ddl.Coordinator} is a state machine: events in, idempotent effects out. The
 * {@link io.ostraka.sharding.ddl.CoordinatorDriver} of the config server primary takes its locks, and stores each state in
 * {@code config.coordinators} before it runs that state's effects. The next primary repeats the effects of the stored state.
 *
 * <p>An operation can roll back only until it has changed the catalog. After that, a rejected step is repeated until it succeeds.
 */
package io.ostraka.sharding.ddl;
