/**
 * Evaluates and commits writes on the primary.
 *
 * <p>Every write is a {@link io.ostraka.node.write.WriteUnit}. Its writer takes locks, checks the documents in the unit's snapshot,
 * adds physical changes to its {@link io.ostraka.node.write.ChangeList} and commits. The commit appends the changes to the
 * replicated log, and each member then applies them in {@code node.apply}.
 *
 * <p>The writers are in other packages: {@code crud} for clients' documents, {@code collection} and {@code index} for DDL,
 * {@code session} for retryable writes, {@code transaction}, and {@code migration}. The server writes its own metadata with
 * {@link io.ostraka.node.write.AtomicWrite}.
 *
 * <p>Each writer follows three rules:
 *
 * <ul>
 *   <li>It reads a document again after locking it.
 *   <li>It checks ownership while it holds its locks. A write therefore commits before a migration's critical section begins, or
 *       sees that section and waits without locks.
 *   <li>It checks unique keys with {@link io.ostraka.node.write.UniqueCheck}, because storage does not enforce them. Orphans do not
 *       count.
 * </ul>
 */
package io.ostraka.node.write;
