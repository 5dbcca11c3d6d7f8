/**
 * Migrations, and the copying that reshardings share with them; docs/internals/migrations.md describes both.
 *
 * <p>{@link io.ostraka.sharding.mover.Mover} receives the commands. {@link io.ostraka.sharding.mover.MigrationDonor} drives a
 * migration, and {@link io.ostraka.sharding.mover.MigrationRecipient} is its counterpart. Each lists its steps and stored states.
 *
 * <p>The config servers repeat their request until the migration has finished. After a donor's failover, {@code BLOCKED} returns
 * to {@code FOLLOWING}, and {@code COMMITTING} asks the config servers for their decision. A recipient resumes from the position
 * in its state document, which it stores with each catch-up batch and with every 16th clone batch.
 *
 * <p>After an abort, the donor releases the range and deletes its state document. The recipient deletes the documents that it has
 * copied, and never owned.
 */
package io.ostraka.sharding.mover;
