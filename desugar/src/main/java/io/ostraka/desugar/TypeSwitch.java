package io.ostraka.desugar;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Generates the method behind a switch whose labels are all reference types. */
@NullMarked
final class TypeSwitch {

    private TypeSwitch() {}

    static Optional<Consumer<CodeBuilder>> body(InvokeDynamicInstruction site) {
        boolean supported = site.bootstrapMethod().owner().equals(ClassDesc.of("java.lang.runtime.SwitchBootstraps"))
                && site.bootstrapMethod().methodName().equals("typeSwitch")
                && !site.typeSymbol().parameterType(0).isPrimitive()
                && site.bootstrapArgs().stream()
                        .allMatch(label -> label instanceof ClassDesc type && !type.isPrimitive());
        return supported ? Optional.of(code -> select(code, site.bootstrapArgs())) : Optional.empty();
    }

    /** The method takes a value and a first index. It returns the matching label's index, their count, or -1 for null. */
    private static void select(CodeBuilder code, List<ConstantDesc> labels) {
        code.aload(0).ifThen(Opcode.IFNULL, absent -> absent.iconst_m1().ireturn());
        for (int i = 0; i < labels.size(); i++) {
            Label next = code.newLabel();
            code.aload(0).instanceOf((ClassDesc) labels.get(i)).ifeq(next);
            code.iload(1).loadConstant(i).if_icmpgt(next);
            code.loadConstant(i).ireturn().labelBinding(next);
        }
        code.loadConstant(labels.size()).ireturn();
    }
}
