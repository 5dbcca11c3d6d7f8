/** Differential tests against a running MongoDB, described in docs/reference-testing.md. */
package io.ostraka.acceptance.reference;
