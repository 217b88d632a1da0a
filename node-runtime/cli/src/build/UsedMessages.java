// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.objectweb.asm.Handle;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;

/**
 * Removes the methods that protoc generates but no code calls, such as most of the parse overloads of each message.
 */
final class UsedMessages {
    private static final Set<String> CALLED_BY_RUNTIME = Set.of("<init>", "<clinit>", "dynamicMethod");

    private UsedMessages() {}

    /**
     * Removes the unused methods from the generated message classes, and returns the {@code OrBuilder} interfaces that are no longer needed.
     */
    static List<ClassNode> trim(Collection<ClassNode> all) {
        var messages =
                all.stream()
                        .filter(type -> type.superName.contains("/GeneratedMessageLite"))
                        .toList();
        for (boolean more = true; more; ) {
            var called = called(all);
            more = false;
            for (var type : messages) {
                more |=
                        type.methods.removeIf(method ->
                                !CALLED_BY_RUNTIME.contains(method.name)
                                        && !called.contains(type.name + method.name + method.desc));
            }
        }
        var interfaces = new HashSet<String>();
        for (var type : messages) {
            interfaces.addAll(type.interfaces);
            type.interfaces.clear();
            type.signature = null;
            type.fields.removeIf(field -> field.name.endsWith("_FIELD_NUMBER"));
        }
        for (var call : called(all)) {
            if (interfaces.stream().anyMatch(call::contains)) {
                throw new IllegalStateException("call the method on the message class instead of its OrBuilder" + " interface, which the build removes: " + call);
            }
        }
        return all.stream().filter(type -> interfaces.contains(type.name)).toList();
    }

    private static Set<String> called(Collection<ClassNode> all) {
        var called = new HashSet<String>();
        for (var method : all.stream().flatMap(type -> type.methods.stream()).toList()) {
            for (var step : method.instructions) {
                if (step instanceof MethodInsnNode call) {
                    called.add(call.owner + call.name + call.desc);
                } else if (step instanceof InvokeDynamicInsnNode lambda
                        && lambda.bsmArgs.length > 1
                        && lambda.bsmArgs[1] instanceof Handle to) {
                    called.add(to.getOwner() + to.getName() + to.getDesc());
                }
            }
        }
        return called;
    }
}
