package io.ostraka.desugar;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_int;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Generates a record's implicit {@code equals} and {@code hashCode}, with the JDK's results. */
@NullMarked
final class RecordMethods {

    private static final ClassDesc OBJECTS = ClassDesc.of("java.util.Objects");

    private RecordMethods() {}

    static Optional<Consumer<CodeBuilder>> body(InvokeDynamicInstruction site, ClassDesc self) {
        if (!site.bootstrapMethod().owner().equals(ClassDesc.of("java.lang.runtime.ObjectMethods"))) {
            return Optional.empty();
        }
        // The getters follow the class and the names of its components.
        List<DirectMethodHandleDesc> fields = site.bootstrapArgs().stream()
                .skip(2)
                .map(DirectMethodHandleDesc.class::cast)
                .toList();
        return switch (site.name().stringValue()) {
            case "hashCode" -> Optional.of(code -> hash(code, fields));
            case "equals" -> Optional.of(code -> compare(code, self, fields));
            default -> Optional.empty();
        };
    }

    private static void hash(CodeBuilder code, List<DirectMethodHandleDesc> fields) {
        code.iconst_0();
        for (DirectMethodHandleDesc field : fields) {
            ClassDesc type = field.invocationType().returnType();
            load(code.bipush(31).imul(), 0, field);
            if (type.isPrimitive()) {
                code.invokestatic(Conversions.box(type), "hashCode", MethodTypeDesc.of(CD_int, type));
            } else {
                code.invokestatic(OBJECTS, "hashCode", MethodTypeDesc.of(CD_int, CD_Object));
            }
            code.iadd();
        }
        code.ireturn();
    }

    private static void compare(CodeBuilder code, ClassDesc self, List<DirectMethodHandleDesc> fields) {
        Label different = code.newLabel();
        int other = 2;
        code.aload(0).aload(1).ifThen(Opcode.IF_ACMPEQ, same -> same.iconst_1().ireturn());
        code.aload(1).instanceOf(self).ifeq(different).aload(1).checkcast(self).astore(other);
        for (DirectMethodHandleDesc field : fields) {
            ClassDesc type = field.invocationType().returnType();
            load(code, 0, field);
            load(code, other, field);
            if (type.isPrimitive()) {
                code.invokestatic(Conversions.box(type), "compare", MethodTypeDesc.of(CD_int, type, type))
                        .ifne(different);
            } else {
                code.invokestatic(OBJECTS, "equals", MethodTypeDesc.of(CD_boolean, CD_Object, CD_Object))
                        .ifeq(different);
            }
        }
        code.iconst_1().ireturn().labelBinding(different).iconst_0().ireturn();
    }

    private static void load(CodeBuilder code, int slot, DirectMethodHandleDesc field) {
        code.aload(slot)
                .getfield(
                        field.owner(),
                        field.methodName(),
                        field.invocationType().returnType());
    }
}
