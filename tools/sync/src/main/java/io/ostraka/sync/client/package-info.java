/** Access to one deployment through the MongoDB driver, and the threads, retries and output of a run. */
package io.ostraka.sync.client;
