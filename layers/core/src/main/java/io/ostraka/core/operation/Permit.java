package io.ostraka.core.operation;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Namespace;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The result of authorizing one request, which execution consults. A cursor keeps the permit of the request that opened
 * it. Thread-safe.
 */
@NullMarked
public interface Permit {
    /** For cluster members, and for all clients without access control. */
    Permit UNRESTRICTED = new Permit() {
        @Override
        public void check(Namespace namespace) {}

        @Override
        public void extendTo(Namespace namespace) {}

        @Override
        public boolean mayBypassWriteBlock() {
            return true;
        }

        @Override
        public boolean mayAccessShardDirectly(boolean writes, boolean declared) {
            return declared;
        }

        @Override
        public boolean mayListOperations() {
            return true;
        }

        @Override
        public boolean mayRead(String database) {
            return true;
        }

        @Override
        public boolean hidesRows() {
            return false;
        }

        @Override
        public List<RawDocument> visible(List<RawDocument> rows) {
            return rows;
        }
    };

    /** Throws Unauthorized if execution has resolved a namespace that authorization did not check. */
    void check(Namespace namespace);

    /** Adds a namespace that the server reads on the user's behalf, such as the source of a permitted view. */
    void extendTo(Namespace namespace);

    /**
     * Protects what a view hides from a user who cannot read its source. Throws Unauthorized if the request has a hint that could reveal it.
     *
     * @param joined the other collections that its stages read
     * @param removesFields whether its output can lack a field that an index has
     * @param quotesValues whether an error in its stages can quote a value
     */
    default void protectView(
            Namespace view, Namespace source, List<Namespace> joined, boolean removesFields, boolean quotesValues) {}

    /** Records the fields of a collection that a view shows, if the user cannot read that collection. */
    default void protectOrder(Namespace collection, Supplier<VisibleFields> visible) {}

    /** Returns the collections of which the views that the request has entered so far hide fields. */
    default Map<Namespace, VisibleFields> visibleFields() {
        return Map.of();
    }

    /** Whether the user has the {@code bypassWriteBlockingMode} action. */
    boolean mayBypassWriteBlock();

    /**
     * Whether the user has the {@code issueDirectShardOperations} action or, for a read, may take backups.
     *
     * @param declared whether the client's application name states that purpose, which {@code root} and clients without access
     *     control must do
     */
    boolean mayAccessShardDirectly(boolean writes, boolean declared);

    /** Whether the user has the {@code inprog} action, and so may see the clients and queries of others. */
    boolean mayListOperations();

    /** Whether the user has the {@code find} action on a whole database. */
    boolean mayRead(String database);

    /** Whether {@link #visible} can remove rows or fields. */
    boolean hidesRows();

    /** Returns the rows and fields of a listing that the user may see. Call it before any filter or stage runs. */
    List<RawDocument> visible(List<RawDocument> rows);
}
