/** The lab's inputs after parsing: sampled documents, queries and collection metadata. */
package io.ostraka.lab.model;
