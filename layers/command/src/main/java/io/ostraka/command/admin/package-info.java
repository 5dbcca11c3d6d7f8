/**
 * The administrative and diagnostic commands that members and routers share.
 */
package io.ostraka.command.admin;
