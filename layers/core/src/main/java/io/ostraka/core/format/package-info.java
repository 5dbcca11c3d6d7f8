/** The versions of the data format. */
package io.ostraka.core.format;
