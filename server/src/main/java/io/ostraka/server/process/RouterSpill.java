package io.ostraka.server.process;

import io.ostraka.core.memory.SpillSpace;
import io.ostraka.node.member.FolderSpill;
import io.ostraka.storage.directory.SpillFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Where a router's queries spill. A router stores nothing, so it has no data folder: a folder among the system's temporary
 * ones is made when the first query needs it, readable by this user alone, and goes with the router.
 */
final class RouterSpill implements SpillSpace, AutoCloseable {
    private Path made;
    private SpillFolder folder;
    private SpillSpace space;

    private synchronized SpillSpace space() {
        if (space == null) {
            try {
                made = Files.createTempDirectory("ostraka-mongos-");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            folder = SpillFolder.open(made, SpillFolder.BYTES_MAX);
            space = new FolderSpill(folder);
        }
        return space;
    }

    @Override
    public Writer begin() {
        return space().begin();
    }

    @Override
    public Rows rows() {
        return space().rows();
    }

    @Override
    public synchronized void close() {
        if (folder != null) {
            folder.close();
            try {
                Files.deleteIfExists(made);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
