/**
 * Shortens the JVM's warm-up. {@link io.ostraka.server.training.TrainingWorkload} produces the profiles in the startup
 * cache, and {@link io.ostraka.server.training.TrainedClasses} lets a server compile from them before requests arrive.
 */
package io.ostraka.server.training;
