/** Seeds for the tests of every module, and the command that repeats a failure. */
package io.ostraka.testing;
