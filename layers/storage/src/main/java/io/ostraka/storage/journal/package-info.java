/** The segment files of a single member's log. */
package io.ostraka.storage.journal;
