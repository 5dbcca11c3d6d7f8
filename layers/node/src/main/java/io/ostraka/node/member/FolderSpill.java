package io.ostraka.node.member;

import static io.ostraka.core.error.ErrorCode.OUT_OF_DISK_SPACE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.storage.directory.SpillFolder;

/** Lets queries spill into a folder of temporary files: a member's, or a router's. */
public final class FolderSpill implements SpillSpace {
    private final SpillFolder folder;

    public FolderSpill(SpillFolder folder) {
        this.folder = folder;
    }

    @Override
    public Writer begin() {
        SpillFolder.Writer file = folder.begin();
        return new Writer() {
            @Override
            public void add(byte[] row) {
                if (!file.add(row)) {
                    throw full();
                }
            }

            @Override
            public Run end() {
                return reading(file.end());
            }

            @Override
            public void close() {
                file.close();
            }
        };
    }

    @Override
    public Rows rows() {
        SpillFolder.Rows file = folder.rows();
        return new Rows() {
            @Override
            public long add(byte[] row) {
                return file.add(row).orElseThrow(FolderSpill.this::full);
            }

            @Override
            public byte[] get(long place) {
                return file.get(place);
            }

            @Override
            public void close() {
                file.close();
            }
        };
    }

    @Override
    public long availableBytes() {
        return folder.availableBytes();
    }

    private CommandException full() {
        return OUT_OF_DISK_SPACE.because(
                "Temporary query files have reached the limit of %d bytes. Sort or group less data at once, or free disk space.",
                folder.maxBytes());
    }

    private static Run reading(SpillFolder.Reader file) {
        return new Run() {
            @Override
            public byte[] next() {
                return file.next().orElse(null);
            }

            @Override
            public void close() {
                file.close();
            }
        };
    }
}
