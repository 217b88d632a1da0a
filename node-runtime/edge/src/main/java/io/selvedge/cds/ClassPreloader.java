// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cds;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodHandles.Lookup;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Loads every Selvedge class in the given jars and links its lambdas, so that the JVM's class data
 * sharing (CDS) archive includes them. A single class that is missing from the archive makes the
 * JVM open every jar.
 */
public final class ClassPreloader {
    private ClassPreloader() {}

    /**
     * Loads all Selvedge classes from the jars that contain the given classes. Class directories
     * are skipped, because CDS cannot archive them.
     *
     * @param anchors one class from each jar
     */
    public static void loadJarsOf(Class<?>... anchors) throws IOException {
        for (var from : anchors) {
            var jar = from.getProtectionDomain().getCodeSource().getLocation().getPath();
            if (jar.endsWith(".jar")) {
                try (var zip = new ZipFile(jar)) {
                    zip.stream()
                            .map(ZipEntry::getName)
                            .filter(name -> name.startsWith("io/") && name.endsWith(".class"))
                            .forEach(ClassPreloader::load);
                }
            }
        }
    }

    private static void load(String file) {
        var name = file.substring(0, file.length() - ".class".length()).replace('/', '.');
        try {
            linkLambdas(Class.forName(name, false, ClassPreloader.class.getClassLoader()));
        } catch (Throwable missingDependency) {
            // The class depends on a cloud-only library that is not on the class path.
        }
    }

    /**
     * Links all lambdas of a class, so that the class data sharing (CDS) archive includes them. CDS
     * archives a lambda only if its call site has been linked. The outermost enclosing class must
     * be linked too.
     */
    private static void linkLambdas(Class<?> type) throws Throwable {
        var _ = type.getNestHost().getDeclaredConstructors();
        var file = type.getName().substring(type.getPackageName().length() + 1) + ".class";
        try (var in = Objects.requireNonNull(type.getResourceAsStream(file))) {
            var lookup = MethodHandles.privateLookupIn(type, MethodHandles.lookup());
            for (var method : ClassFile.of().parse(in.readAllBytes()).methods()) {
                for (var step : method.code().map(CodeModel::elementList).orElse(List.of())) {
                    if (step instanceof InvokeDynamicInstruction call) {
                        linkLambda(call.invokedynamic().asSymbol(), lookup);
                    }
                }
            }
        }
    }

    private static void linkLambda(DynamicCallSiteDesc call, Lookup lookup) throws Throwable {
        var factory = call.bootstrapMethod();
        if (factory instanceof DirectMethodHandleDesc named
                && named.methodName().equals("metafactory")) {
            var arguments = new ArrayList<Object>(List.of(lookup, call.invocationName()));
            arguments.add(call.invocationType().resolveConstantDesc(lookup));
            for (var argument : call.bootstrapArgs()) {
                arguments.add(argument.resolveConstantDesc(lookup));
            }
            factory.resolveConstantDesc(lookup).invokeWithArguments(arguments);
        }
    }
}
