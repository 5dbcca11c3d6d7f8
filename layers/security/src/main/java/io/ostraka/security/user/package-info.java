/** Stored users and roles, and the commands that manage them. */
package io.ostraka.security.user;
