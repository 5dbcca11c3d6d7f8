/** A cluster across emulated slow, distant and lossy links. */
package io.ostraka.bench.network;
