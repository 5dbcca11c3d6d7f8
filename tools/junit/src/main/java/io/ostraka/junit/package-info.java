/** A JUnit Jupiter extension for Java 17 and newer. Start with {@link io.ostraka.junit.OstrakaTest}. */
package io.ostraka.junit;
