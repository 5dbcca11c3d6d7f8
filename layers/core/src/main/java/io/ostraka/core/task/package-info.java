/**
 * Runs a process's background work; see decision 88.
 *
 * <p>A {@link io.ostraka.core.task.Task} has a name and a step, which it runs whenever its {@link
 * io.ostraka.core.task.Trigger} fires. It lives as long as its {@link io.ostraka.core.task.TaskScope}: the process, or one term
 * as primary. {@link io.ostraka.core.operation.Async} is for work that belongs to one request.
 */
package io.ostraka.core.task;
