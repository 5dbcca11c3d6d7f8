/** Hosts in several data centres, each a network namespace, with delay and faults on the links between them. */
package io.ostraka.acceptance.localities;
