/** Access control for members and routers. */
package io.ostraka.security;
