/** Resources, privileges and the built-in roles. */
package io.ostraka.security.privilege;
