/**
 * The callbacks that an application passes to an embedded cluster. They are part of the public API.
 */
package io.ostraka.wire.common;
