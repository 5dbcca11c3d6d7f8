/** The arguments of commands that list or change collections and indexes. */
package io.ostraka.command.request.catalog;
