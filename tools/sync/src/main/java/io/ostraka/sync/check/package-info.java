/** Finds what would not work, without changing either side. */
package io.ostraka.sync.check;
