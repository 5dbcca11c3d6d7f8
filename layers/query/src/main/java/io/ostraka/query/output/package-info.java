/**
 * The parts of {@code $out} and {@code $merge} that members and routers share.
 */
package io.ostraka.query.output;
