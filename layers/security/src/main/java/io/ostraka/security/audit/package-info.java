/** The audit log. */
package io.ostraka.security.audit;
