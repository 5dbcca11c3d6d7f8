/** Generated data and queries for common applications. The analysis does not depend on this package. */
package io.ostraka.lab.recipe;
