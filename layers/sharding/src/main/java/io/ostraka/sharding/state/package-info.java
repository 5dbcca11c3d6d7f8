/** States of migration and resharding participants. Constant names are stored on disk and must not change. */
package io.ostraka.sharding.state;
