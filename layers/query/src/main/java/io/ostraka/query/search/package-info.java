/** The syntax of search indexes and search stages, which routers and members share. The {@code search} module runs them. */
package io.ostraka.query.search;
