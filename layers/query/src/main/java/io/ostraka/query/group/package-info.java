/**
 * Execution of {@code $group} and {@code $bucketAuto}.
 */
package io.ostraka.query.group;
