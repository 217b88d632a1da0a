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

/** What protoc generates, less what nobody calls: a dozen ways to parse each message, and so on. */
final class UsedMessages {
    private static final Set<String> BY_THE_RUNTIME = Set.of("<init>", "<clinit>", "dynamicMethod");

    private UsedMessages() {}

    /** Takes those methods out, and gives the interfaces that only named them. */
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
                                !BY_THE_RUNTIME.contains(method.name)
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
                throw new IllegalStateException("name the message, not its OrBuilder: " + call);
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
