/** Finds the clients and queries behind blocked writes and overload, and writes the mongosh commands that end them. */
package io.ostraka.command.diagnosis;
