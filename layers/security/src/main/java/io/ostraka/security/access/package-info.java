/** Decides what each request requires, and limits listings to what its user may see. */
package io.ostraka.security.access;
