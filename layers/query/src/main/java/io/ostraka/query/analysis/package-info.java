/** The metrics of {@code analyzeShardKey}, shared by members and routers. */
package io.ostraka.query.analysis;
