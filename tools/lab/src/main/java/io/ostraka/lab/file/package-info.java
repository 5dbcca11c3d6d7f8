/** Reads exports, dumps and logs from files. {@code ostraka sync} reads logs through {@code LogFile} too. */
package io.ostraka.lab.file;
