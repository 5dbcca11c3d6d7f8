/** Services and settings shared by the config server commands. */
package io.ostraka.sharding.config.services;
