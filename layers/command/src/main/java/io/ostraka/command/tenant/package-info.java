/** Finds the tenant of a request, and counts what each tenant uses. */
package io.ostraka.command.tenant;
