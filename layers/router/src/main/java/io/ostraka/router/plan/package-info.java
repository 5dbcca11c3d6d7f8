/**
 * Decides where a request goes, without contacting a shard.
 *
 * <p>{@link io.ostraka.router.plan.RouterPlanner} turns a collection's routing and a
 * {@link io.ostraka.router.plan.RouterQuery} into a {@link io.ostraka.router.plan.RouterPlan}. Commands execute that
 * plan, and {@code explain} describes it.
 */
package io.ostraka.router.plan;
