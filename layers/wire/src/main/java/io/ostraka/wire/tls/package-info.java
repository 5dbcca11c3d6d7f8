/** TLS on the JDK's implementation: PEM files, certificate validation and rotation. */
package io.ostraka.wire.tls;
