/**
 * The config server role. {@link io.ostraka.sharding.config.ConfigServer} assembles the features, one per subpackage.
 *
 * <p>Routers forward user commands such as {@code shardCollection} under their own names. Internal commands start with
 * {@code _configsvr}. Only processes of the cluster may send either kind.
 */
package io.ostraka.sharding.config;
