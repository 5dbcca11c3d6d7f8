/**
 * The parsed form of aggregation stages, and utilities that their implementations share.
 */
package io.ostraka.query.stage;
