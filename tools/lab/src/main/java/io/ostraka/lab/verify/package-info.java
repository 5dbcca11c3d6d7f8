/** Checks predictions against an embedded cluster. */
package io.ostraka.lab.verify;
