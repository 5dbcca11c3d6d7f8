/** The life cycle of a sync: start, cutover, reversal and abort. */
package io.ostraka.sync.run;
