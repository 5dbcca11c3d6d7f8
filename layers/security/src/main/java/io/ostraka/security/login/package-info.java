/** Authentication of connections with SCRAM and x.509. */
package io.ostraka.security.login;
