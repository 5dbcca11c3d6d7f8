/**
 * Copies documents while writes go on, and then switches who owns them.
 *
 * <p><b>Way through.</b> The config servers make a plan and send {@code _shardsvrMoveRange} to the donor.
 * {@link io.ostraka.sharding.mover.MigrationDonor} takes it through its states; {@link io.ostraka.sharding.mover.MigrationRecipient} on
 * the recipient pulls the records of retryable writes
 * ({@code _shardsvrMoveSessions}), pages ({@code _shardsvrMovePage}) and then rows of the oplog ({@code _shardsvrMoveRows}).
 *
 * <p><b>What is stored.</b> On the donor {@code config.donations}: the plan, its state, and T0, the cluster time rows are
 * followed from. On the recipient {@code config.receipts}: the plan, its state, and its clone and oplog positions.
 * Each position is stored with the batch that reached it, but an idle shard stores only every 16th clone position.
 *
 * <p><b>States of the donor.</b> {@code FOLLOWING}: pages and rows are pulled. {@code BLOCKED}: writers of the range
 * wait, the tail is pulled; longer than the bound and it goes back. {@code COMMITTING}: readers wait too; only the
 * config servers' recorded decision counts from here on. {@code GIVEN}: the shard does not own the range any more.
 *
 * <p><b>States of the recipient.</b> {@code PULLING}; {@code DRAINED}: everything is here, with how many documents and
 * bytes that is; {@code RECEIVED}: they are owned.
 *
 * <p><b>Who drives it.</b> The donor's job, asked for by the config servers until the plan is finished.
 *
 * <p><b>What happens on failover.</b> The next job starts from the stored state: {@code BLOCKED} goes back to
 * {@code FOLLOWING}, {@code COMMITTING} asks the config servers what they recorded. The recipient goes on after the last
 * page and row it stored.
 *
 * <p><b>What happens on abort.</b> Writers go on, the donation is forgotten, and the recipient cleans up what it has: it
 * never owned any of it. Of a collection that was dropped since the move was planned it takes nothing.
 */
package io.ostraka.sharding.mover;
