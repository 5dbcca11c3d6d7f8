/** The arguments of queries. */
package io.ostraka.command.request.read;
