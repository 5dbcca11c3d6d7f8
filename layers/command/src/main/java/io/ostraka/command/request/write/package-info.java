/** The arguments of commands that write documents. */
package io.ostraka.command.request.write;
