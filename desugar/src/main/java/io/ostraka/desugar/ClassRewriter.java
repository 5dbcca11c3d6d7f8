package io.ostraka.desugar;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.NestMembersAttribute;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Rewrites the classes of one module. Call sites of an unknown form stay as they are. Not thread-safe. */
@NullMarked
final class ClassRewriter {

    private static final int HELPER_FLAGS = ClassFile.ACC_PRIVATE | ClassFile.ACC_STATIC | ClassFile.ACC_SYNTHETIC;

    private final ClassFile format;
    private final Map<String, byte[]> classes = new TreeMap<>();
    private final Map<ClassDesc, List<ClassDesc>> lambdasByNestHost = new HashMap<>();

    ClassRewriter(ClassFile format) {
        this.format = format;
    }

    void add(byte[] bytes) {
        ClassModel model = format.parse(bytes);
        Rewrite rewrite = new Rewrite(model);
        classes.put(
                model.thisClass().asInternalName(),
                format.transformClass(
                        model,
                        ClassTransform.transformingMethodBodies(ClassRewriter::hasDynamicCall, rewrite::replace)
                                .andThen(ClassTransform.endHandler(rewrite::addHelpers))));
    }

    /** Returns all classes by internal name. Lambda classes join their creators' nests, to call private methods. */
    Map<String, byte[]> finish() {
        lambdasByNestHost.forEach((host, lambdas) -> {
            ClassModel model = format.parse(Objects.requireNonNull(classes.get(internalName(host))));
            List<ClassDesc> members = new ArrayList<>(lambdas);
            model.findAttribute(Attributes.nestMembers())
                    .ifPresent(known -> known.nestMembers().forEach(member -> members.add(member.asSymbol())));
            classes.put(
                    internalName(host),
                    format.transformClass(
                            model,
                            ClassTransform.dropping(NestMembersAttribute.class::isInstance)
                                    .andThen(ClassTransform.endHandler(
                                            builder -> builder.with(NestMembersAttribute.ofSymbols(members))))));
        });
        classes.forEach((name, bytes) -> {
            List<VerifyError> errors = format.verify(bytes);
            if (!errors.isEmpty()) {
                throw new IllegalStateException("The rewritten class " + name + " is invalid: " + errors);
            }
        });
        return classes;
    }

    private static boolean hasDynamicCall(MethodModel method) {
        return method.code().stream()
                .flatMap(code -> code.elementStream())
                .anyMatch(InvokeDynamicInstruction.class::isInstance);
    }

    private static String internalName(ClassDesc type) {
        String descriptor = type.descriptorString();
        return descriptor.substring(1, descriptor.length() - 1);
    }

    /** The state of one class. */
    private final class Rewrite {

        private final ClassModel model;
        private final ClassDesc self;
        private final List<Consumer<ClassBuilder>> helpers = new ArrayList<>();
        private int lambdas;

        Rewrite(ClassModel model) {
            this.model = model;
            self = model.thisClass().asSymbol();
        }

        void replace(CodeBuilder code, CodeElement element) {
            if (!(element instanceof InvokeDynamicInstruction site)) {
                code.with(element);
            } else if (LambdaClass.supports(site, self)) {
                code.invokestatic(addLambda(site), LambdaClass.FACTORY, site.typeSymbol());
            } else {
                helperBody(site).ifPresentOrElse(body -> callHelper(code, site, body), () -> code.with(site));
            }
        }

        private ClassDesc addLambda(InvokeDynamicInstruction site) {
            ClassDesc name = self.nested("$Lambda$" + lambdas++);
            ClassDesc host = model.findAttribute(Attributes.nestHost())
                    .map(attribute -> attribute.nestHost().asSymbol())
                    .orElse(self);
            classes.put(internalName(name), new LambdaClass(name, site).build(format, host, model.majorVersion()));
            lambdasByNestHost.computeIfAbsent(host, _ -> new ArrayList<>()).add(name);
            return name;
        }

        private Optional<Consumer<CodeBuilder>> helperBody(InvokeDynamicInstruction site) {
            return TypeSwitch.body(site).or(() -> RecordMethods.body(site, self));
        }

        private void callHelper(CodeBuilder code, InvokeDynamicInstruction site, Consumer<CodeBuilder> body) {
            String name = site.name().stringValue() + "$" + helpers.size();
            helpers.add(builder -> builder.withMethodBody(name, site.typeSymbol(), HELPER_FLAGS, body));
            code.invokestatic(self, name, site.typeSymbol(), model.flags().has(AccessFlag.INTERFACE));
        }

        void addHelpers(ClassBuilder builder) {
            helpers.forEach(helper -> helper.accept(builder));
        }
    }
}
