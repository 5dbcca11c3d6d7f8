/** Chooses the keys, global indexes, colocation and zones of a whole database. */
package io.ostraka.lab.plan;
