/**
 * Shortens the JVM's warm-up. {@link io.ostraka.server.training.TrainingWorkload} produces the profiles in the startup
 * cache.
 */
package io.ostraka.server.training;
