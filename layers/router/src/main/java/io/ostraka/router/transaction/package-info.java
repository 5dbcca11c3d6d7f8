/** Tracks the participants and snapshot time of each transaction, and starts its commit or abort. */
package io.ostraka.router.transaction;
