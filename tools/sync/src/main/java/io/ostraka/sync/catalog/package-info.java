/** Collection definitions: reading, selecting and comparing them, and creating them on the target. */
package io.ostraka.sync.catalog;
