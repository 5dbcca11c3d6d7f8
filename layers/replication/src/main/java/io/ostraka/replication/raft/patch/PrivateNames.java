package io.ostraka.replication.raft.patch;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;

/** Resolves non-public names of Ratis with their full types. A mismatch throws a {@link LinkageError} that names it. */
@NullMarked
final class PrivateNames {
    private PrivateNames() {}

    /** Loads a class, given its name below {@code org.apache.ratis.server}. */
    static Class<?> type(String name) {
        String qualified = "org.apache.ratis.server." + name;
        try {
            return Class.forName(qualified, /* initialize= */ false, RaftServer.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw missing("class " + qualified, e);
        }
    }

    static MethodHandle method(Class<?> owner, Class<?> result, String name, Class<?>... parameters) {
        MethodType type = MethodType.methodType(result, parameters);
        try {
            return lookup(owner).findVirtual(owner, name, type);
        } catch (ReflectiveOperationException e) {
            throw missing("method " + owner.getName() + "." + name + type, e);
        }
    }

    static VarHandle field(Class<?> owner, Class<?> type, String name) {
        try {
            return lookup(owner).findVarHandle(owner, name, type);
        } catch (ReflectiveOperationException e) {
            throw missing("field " + owner.getName() + "." + name + " of type " + type.getSimpleName(), e);
        }
    }

    /** Resolves the setter of a final instance field, which a {@link VarHandle} cannot write. */
    static MethodHandle finalSetter(Class<?> owner, Class<?> type, String name) {
        var _ = field(owner, type, name);
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return lookup(owner).unreflectSetter(field);
        } catch (ReflectiveOperationException e) {
            throw missing("writable field " + owner.getName() + "." + name, e);
        }
    }

    /** Resolves a field of the type {@code AtomicReference<content>}. A handle alone would not check its content. */
    static VarHandle reference(Class<?> owner, Class<?> content, String name) {
        String expected = AtomicReference.class.getName() + "<" + content.getName() + ">";
        try {
            if (!owner.getDeclaredField(name).getGenericType().getTypeName().equals(expected)) {
                throw new NoSuchFieldException(name);
            }
        } catch (NoSuchFieldException e) {
            throw missing("field " + owner.getName() + "." + name + " of type " + expected, e);
        }
        return field(owner, AtomicReference.class, name);
    }

    static Object constant(Class<?> owner, String name) {
        try {
            return lookup(owner).findStaticVarHandle(owner, name, owner).get();
        } catch (ReflectiveOperationException e) {
            throw missing("constant " + owner.getName() + "." + name, e);
        }
    }

    private static MethodHandles.Lookup lookup(Class<?> owner) throws IllegalAccessException {
        return MethodHandles.privateLookupIn(owner, MethodHandles.lookup());
    }

    private static LinkageError missing(String name, Exception cause) {
        return new LinkageError(
                "The Apache Ratis library on the class path has no accessible " + name
                        + ". Use the version of Ratis that this release of Ostraka depends on.",
                cause);
    }
}
