/** Differential tests against a running MongoDB, described in docs/contributing/reference-testing.md. */
package io.ostraka.acceptance.reference;
