/**
 * Checks that a sharded collection answers as an unsharded one does. A {@link
 * io.ostraka.acceptance.routing.Combination} has one value of each dimension, and each dimension is an enum. To cover a
 * new command, filter, update or option, add a constant.
 *
 * <p>Templates use the placeholders of {@link io.ostraka.acceptance.routing.Combination#expand}.
 */
package io.ostraka.acceptance.routing;
