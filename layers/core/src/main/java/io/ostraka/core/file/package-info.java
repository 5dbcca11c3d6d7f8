/** Small files that a crash must not tear and whose damage must be found, for all who keep some beside the store. */
package io.ostraka.core.file;
