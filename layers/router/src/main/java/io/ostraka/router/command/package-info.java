/**
 * What clients may ask a router, over data: each command as its specification on a cluster.
 *
 * <p><b>Way through.</b> A read or write command resolves its namespace with {@code NameResolver}, and gives its query to
 * the {@link io.ostraka.router.gather.PlanExecutor}. It supplies only the shards' command and the merge of their replies.
 * {@code DataCommands} assembles the commands.
 *
 * <p><b>Always.</b> The databases {@code config} and {@code admin} are the config servers'; they take no versions.
 */
package io.ostraka.router.command;
