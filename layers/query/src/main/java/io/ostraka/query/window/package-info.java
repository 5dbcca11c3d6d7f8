/**
 * Stages over sorted partitions: {@code $setWindowFields}, {@code $densify} and {@code $fill}.
 */
package io.ostraka.query.window;
