/** Runs the shard key lab as a router command. */
package io.ostraka.lab.command;
