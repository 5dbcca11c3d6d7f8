package io.ostraka.wire.common;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

/** What only the program around a process can do. */
public interface ProcessHooks {
    /** Closes the log file and opens a new one. */
    void rotateLog();

    /** Reloads the TLS certificates, if the process has any, and logs the operator's message. */
    default void rotateCertificates(String message) {}

    /**
     * Lets a part of the process tell more, or less.
     *
     * @param component as MongoDB names it, dotted where it lies in another; empty for all that have none of their own
     * @param level 0 for what everybody should know, from 1 on details; -1 for the same as the component around it
     */
    default void verbosity(String component, int level) {
        // A process whose log goes elsewhere: whoever owns it sets its levels.
    }

    /**
     * Begins to stop the process and returns. Connections are closed on the way.
     *
     * @param force whether to stop although a set would be left without a primary
     */
    void shutdown(boolean force);

    /** Reports that a member's store or a vital thread has failed. The member closes itself. Must not block. */
    default void failed(Throwable cause) {}

    /** Of a process that others run: neither its log nor its end is a client's matter. */
    ProcessHooks NONE = new ProcessHooks() {
        @Override
        public void rotateLog() {
            throw ILLEGAL_OPERATION.because(
                    "logRotate is not available in an embedded server; the host application manages the log");
        }

        @Override
        public void shutdown(boolean force) {
            throw ILLEGAL_OPERATION.because(
                    "shutdown is not available in an embedded server; the host application must close it");
        }
    };
}
