package io.ostraka.desugar;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;

import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.NestHostAttribute;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import org.jspecify.annotations.NullMarked;

/**
 * Generates the class that {@code LambdaMetafactory} would define at run time. Each evaluation allocates an instance,
 * even without captured values: a cached one would need a static initializer, which initialization cycles can see unset.
 */
@NullMarked
final class LambdaClass {

    /** The static method that takes the captured values. */
    static final String FACTORY = "of";

    private final ClassDesc name;
    private final String method;
    private final MethodTypeDesc factory;
    private final MethodTypeDesc erased;
    private final DirectMethodHandleDesc target;
    private final MethodTypeDesc instantiated;

    LambdaClass(ClassDesc name, InvokeDynamicInstruction site) {
        this.name = name;
        method = site.name().stringValue();
        factory = site.typeSymbol();
        erased = (MethodTypeDesc) site.bootstrapArgs().get(0);
        target = (DirectMethodHandleDesc) site.bootstrapArgs().get(1);
        instantiated = (MethodTypeDesc) site.bootstrapArgs().get(2);
    }

    /** Excludes serializable lambdas and those with bridges, which use {@code altMetafactory}, and calls of supertypes. */
    static boolean supports(InvokeDynamicInstruction site, ClassDesc caller) {
        return site.bootstrapMethod().owner().equals(ClassDesc.of("java.lang.invoke.LambdaMetafactory"))
                && site.bootstrapMethod().methodName().equals("metafactory")
                && !site.name().equalsString(FACTORY)
                && site.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc target
                && (target.owner().equals(caller)
                        || (target.kind() != DirectMethodHandleDesc.Kind.SPECIAL
                                && target.kind() != DirectMethodHandleDesc.Kind.INTERFACE_SPECIAL));
    }

    byte[] build(ClassFile format, ClassDesc nestHost, int version) {
        return format.build(name, type -> {
            type.withVersion(version, 0)
                    .withFlags(ClassFile.ACC_FINAL | ClassFile.ACC_SUPER | ClassFile.ACC_SYNTHETIC)
                    .withInterfaceSymbols(factory.returnType())
                    .with(NestHostAttribute.of(nestHost));
            for (int i = 0; i < factory.parameterCount(); i++) {
                type.withField(field(i), factory.parameterType(i), ClassFile.ACC_PRIVATE | ClassFile.ACC_FINAL);
            }
            type.withMethodBody(INIT_NAME, factory.changeReturnType(CD_void), ClassFile.ACC_PRIVATE, this::construct)
                    .withMethodBody(FACTORY, factory, ClassFile.ACC_STATIC, this::create)
                    .withMethodBody(method, erased, ClassFile.ACC_PUBLIC, this::forward);
        });
    }

    private static String field(int index) {
        return "captured" + index;
    }

    private static void loadParameter(CodeBuilder code, MethodTypeDesc type, int index) {
        code.loadLocal(TypeKind.from(type.parameterType(index)), code.parameterSlot(index));
    }

    private void construct(CodeBuilder code) {
        code.aload(0).invokespecial(CD_Object, INIT_NAME, MTD_void);
        for (int i = 0; i < factory.parameterCount(); i++) {
            loadParameter(code.aload(0), factory, i);
            code.putfield(name, field(i), factory.parameterType(i));
        }
        code.return_();
    }

    private void create(CodeBuilder code) {
        code.new_(name).dup();
        for (int i = 0; i < factory.parameterCount(); i++) {
            loadParameter(code, factory, i);
        }
        code.invokespecial(name, INIT_NAME, factory.changeReturnType(CD_void)).areturn();
    }

    private void forward(CodeBuilder code) {
        MethodTypeDesc called = target.invocationType();
        if (target.kind() == DirectMethodHandleDesc.Kind.CONSTRUCTOR) {
            code.new_(target.owner()).dup();
        }
        int captured = factory.parameterCount();
        for (int i = 0; i < captured; i++) {
            code.aload(0).getfield(name, field(i), factory.parameterType(i));
        }
        for (int i = 0; i < erased.parameterCount(); i++) {
            loadParameter(code, erased, i);
            Conversions.convert(code, erased.parameterType(i), instantiated.parameterType(i));
            Conversions.convert(code, instantiated.parameterType(i), called.parameterType(captured + i));
        }
        code.invoke(
                opcode(),
                target.owner(),
                target.methodName(),
                MethodTypeDesc.ofDescriptor(target.lookupDescriptor()),
                target.isOwnerInterface());
        if (!erased.returnType().equals(CD_void)) {
            Conversions.convert(code, called.returnType(), erased.returnType());
        }
        code.return_(TypeKind.from(erased.returnType()));
    }

    private Opcode opcode() {
        return switch (target.kind()) {
            case STATIC, INTERFACE_STATIC -> Opcode.INVOKESTATIC;
            case CONSTRUCTOR -> Opcode.INVOKESPECIAL;
            case VIRTUAL, SPECIAL -> Opcode.INVOKEVIRTUAL;
            case INTERFACE_VIRTUAL, INTERFACE_SPECIAL -> Opcode.INVOKEINTERFACE;
            case GETTER, SETTER, STATIC_GETTER, STATIC_SETTER ->
                throw new IllegalArgumentException("The target of " + name.displayName() + " is a field");
        };
    }
}
