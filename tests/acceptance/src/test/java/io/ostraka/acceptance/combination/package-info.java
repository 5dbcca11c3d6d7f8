/**
 * Generates sequences of operations that combine all features, and compares every reader with a model after each of them.
 *
 * <p>A seed draws a {@code Setup}, and then {@code Step}s, each of which is an {@code Action} on one of three collections. {@code Run}
 * performs them on a simulated or a real {@code Deployment}. After each step, {@code Readers} checks the {@code Model}. At the end,
 * {@code FinalState} checks that the data is split and balanced. {@code Shrinker} reduces a failure to the steps that cause it.
 * Some seeds begin with a {@code ReplicaSetStart}.
 *
 * <p>To add a feature, add an action to one of the {@code *Actions} classes, a constant to {@code IndexKind} or {@code CollectionKind},
 * or a reader. {@code CommandCoverageTest} fails until each command that can change data or placement is drawn or excused.
 */
package io.ostraka.acceptance.combination;
