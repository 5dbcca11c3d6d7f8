/**
 * Accounting for the heap that requests use.
 *
 * <ol>
 *   <li>Each request, cursor and transaction charges one {@link io.ostraka.core.memory.MemoryAccount} in one {@link
 *       io.ostraka.core.memory.MemoryPool}; small amounts of a request are free.
 *   <li>An account may take half of what is free under its {@link io.ostraka.core.memory.Ceiling}, and one account at a time
 *       may exceed that ceiling.
 *   <li>Growing never waits: what does not fit is refused, and operators then spill and batches end early.
 *   <li>A statement that is refused before it has any effect releases its work and queues for admission, which is the only wait.
 *   <li>Any other refusal, and a queue that stands still, is an {@code ExceededMemoryLimit} error.
 * </ol>
 */
package io.ostraka.core.memory;
