// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.commons.GeneratorAdapter;
import org.objectweb.asm.commons.Method;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Replaces {@code invokedynamic} calls with ordinary bytecode for the {@code equals}, {@code hashCode} and {@code toString} methods of records and for type switches. The JVM would otherwise generate classes for each of these on first use, and a class data sharing (CDS) archive cannot store those classes.
 */
record LinkedCalls(ClassNode type) implements Opcodes {
    private static final Type OBJECTS = Type.getType(Objects.class);
    private static final Type STRING_BUILDER = Type.getType(StringBuilder.class);
    private static final String SWITCH_DESCRIPTOR = "(Ljava/lang/Object;I)I";

    void link() {
        for (var method : List.copyOf(type.methods)) {
            for (var step : method.instructions.toArray()) {
                if (step instanceof InvokeDynamicInsnNode call) {
                    link(method, call);
                }
            }
        }
    }

    private void link(MethodNode method, InvokeDynamicInsnNode call) {
        var with = Arrays.asList(call.bsmArgs);
        if (call.bsm.getOwner().equals("java/lang/runtime/ObjectMethods")) {
            var fields = with.stream().skip(2).map(Handle.class::cast).toList();
            type.methods.remove(method);
            var code = add(method.access, method.name, method.desc);
            switch (call.name) {
                case "equals" -> emitEquals(code, fields);
                case "hashCode" -> emitHashCode(code, fields);
                case "toString" -> emitToString(code, fields);
                default -> throw new IllegalStateException("unsupported generated record method: " + call.name);
            }
            code.returnValue();
        } else if (call.bsm.getName().equals("typeSwitch")
                && with.stream().allMatch(Type.class::isInstance)) {
            var name = "switch$" + type.methods.size();
            emitTypeSwitch(add(ACC_PRIVATE | ACC_STATIC | ACC_SYNTHETIC, name, SWITCH_DESCRIPTOR), with);
            boolean ofInterface = (type.access & ACC_INTERFACE) != 0;
            method.instructions.set(
                    call, new MethodInsnNode(INVOKESTATIC, type.name, name, SWITCH_DESCRIPTOR, ofInterface));
        }
    }

    /**
     * Generates bytecode with the same behavior as {@link java.lang.runtime.SwitchBootstraps#typeSwitch}.
     */
    private static void emitTypeSwitch(GeneratorAdapter code, List<Object> cases) {
        var next = new Label();
        code.loadArg(0);
        code.ifNonNull(next);
        emitReturn(code, -1, next);
        for (int i = 0; i < cases.size(); i++) {
            next = new Label();
            code.loadArg(1);
            code.push(i);
            code.ifICmp(GeneratorAdapter.GT, next);
            code.loadArg(0);
            code.instanceOf((Type) cases.get(i));
            code.ifZCmp(GeneratorAdapter.EQ, next);
            emitReturn(code, i, next);
        }
        code.push(cases.size());
        code.returnValue();
    }

    private void emitEquals(GeneratorAdapter code, List<Handle> fields) {
        var own = Type.getObjectType(type.name);
        var differs = new Label();
        code.loadArg(0);
        code.instanceOf(own);
        code.ifZCmp(GeneratorAdapter.EQ, differs);
        for (var field : fields) {
            code.loadThis();
            read(code, field);
            code.loadArg(0);
            code.checkCast(own);
            read(code, field);
            code.invokeStatic(OBJECTS, Method.getMethod("boolean equals(Object, Object)"));
            code.ifZCmp(GeneratorAdapter.EQ, differs);
        }
        emitReturn(code, 1, differs);
        code.push(0);
    }

    private static void emitHashCode(GeneratorAdapter code, List<Handle> fields) {
        code.push(0);
        for (var field : fields) {
            code.push(31);
            code.visitInsn(IMUL);
            code.loadThis();
            read(code, field);
            code.invokeStatic(OBJECTS, Method.getMethod("int hashCode(Object)"));
            code.visitInsn(IADD);
        }
    }

    private void emitToString(GeneratorAdapter code, List<Handle> fields) {
        var append = Method.getMethod("StringBuilder append(Object)");
        code.newInstance(STRING_BUILDER);
        code.dup();
        code.push(type.name.replaceFirst(".*[/$]\\d*", "") + "[");
        code.invokeConstructor(STRING_BUILDER, Method.getMethod("void <init>(String)"));
        for (var field : fields) {
            code.push((field.equals(fields.getFirst()) ? "" : ", ") + field.getName() + "=");
            code.invokeVirtual(STRING_BUILDER, append);
            code.loadThis();
            read(code, field);
            code.invokeVirtual(STRING_BUILDER, append);
        }
        code.push("]");
        code.invokeVirtual(STRING_BUILDER, append);
        code.invokeVirtual(STRING_BUILDER, Method.getMethod("String toString()"));
    }

    /**
     * Generates bytecode that reads a record field and boxes it. Boxing is safe because {@link Record} treats a primitive component like its wrapper type.
     */
    private static void read(GeneratorAdapter code, Handle field) {
        code.visitFieldInsn(GETFIELD, field.getOwner(), field.getName(), field.getDesc());
        code.valueOf(Type.getType(field.getDesc()));
    }

    private static void emitReturn(GeneratorAdapter code, int value, Label otherwise) {
        code.push(value);
        code.returnValue();
        code.mark(otherwise);
        code.getDelegate().visitFrame(F_SAME, 0, null, 0, null);
    }

    private GeneratorAdapter add(int access, String name, String descriptor) {
        return new GeneratorAdapter(
                type.visitMethod(access, name, descriptor, null, null), access, name, descriptor);
    }
}
