/**
 * Stages that read other collections: {@code $lookup}, {@code $graphLookup} and {@code $unionWith}.
 */
package io.ostraka.query.join;
