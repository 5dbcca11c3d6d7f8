package io.ostraka.storage.directory;

/** A data folder that this program must not open. The message is a sentence for the operator. */
public class FolderRefused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public FolderRefused(String sentence) {
        super(sentence);
    }

    public FolderRefused(String sentence, Throwable cause) {
        super(sentence, cause);
    }
}
