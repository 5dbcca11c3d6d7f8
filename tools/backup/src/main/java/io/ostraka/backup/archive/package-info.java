/** The backup directory: manifests, shared checkpoint files and redo logs. See docs/internals/formats.md. */
package io.ostraka.backup.archive;
