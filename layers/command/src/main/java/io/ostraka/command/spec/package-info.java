/**
 * The name, aliases and required privilege of every client command, and its parser if both members and routers parse
 * the whole request. Where one process parses it and a router only forwards it, the implementation supplies the
 * parser.
 */
package io.ostraka.command.spec;
