// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

import static java.lang.classfile.ClassFile.ClassHierarchyResolverOption;
import static java.lang.classfile.ClassFile.ConstantPoolSharingOption;
import static java.lang.classfile.ClassFile.JAVA_8_VERSION;
import static java.lang.classfile.ClassFile.StackMapsOption;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.lang.constant.ClassDesc;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;

/**
 * Adds stack map frames to the classes in picocli's jar, which lack them because they are compiled for Java 5. A class data sharing (CDS) archive accepts only classes with stack maps, so the JVM would otherwise verify these classes at every start.
 * <p>Also adds an empty {@code groovy.lang.Closure} class. picocli tries to load that class at every start, and a missing class makes the JVM search every jar.
 */
void main(String[] args) throws Exception {
    var jar = Path.of(args[0]);
    try (var loader = new URLClassLoader(new URL[] {jar.toUri().toURL()});
            var files = FileSystems.newFileSystem(jar)) {
        if (Files.exists(files.getPath("/groovy"))) {
            return; // An earlier build has already processed this jar.
        }
        var hierarchy =
                ClassHierarchyResolver.ofResourceParsing(loader)
                        .orElse(ClassHierarchyResolver.defaultResolver());
        var format =
                ClassFile.of(
                        StackMapsOption.GENERATE_STACK_MAPS,
                        ClassHierarchyResolverOption.of(hierarchy),
                        ConstantPoolSharingOption.NEW_POOL);
        var framed =
                ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
                        .andThen(
                                (builder, part) ->
                                        builder.with(
                                                part instanceof ClassFileVersion
                                                        ? ClassFileVersion.of(JAVA_8_VERSION, 0)
                                                        : part));
        var groovy = Files.createDirectories(files.getPath("/groovy/lang"));
        Files.write(
                groovy.resolve("Closure.class"),
                format.build(
                        ClassDesc.of("groovy.lang.Closure"),
                        builder -> builder.withVersion(JAVA_8_VERSION, 0)));
        var time = Files.getLastModifiedTime(files.getPath("/picocli")); // for reproducible builds
        for (var name : new String[] {"/groovy", "/groovy/lang", "/groovy/lang/Closure.class"}) {
            Files.getFileAttributeView(files.getPath(name), BasicFileAttributeView.class)
                    .setTimes(time, time, time);
        }
        try (var all = Files.walk(files.getPath("/picocli"))) {
            for (var file : all.filter(each -> each.toString().endsWith(".class")).toList()) {
                var old = format.parse(Files.readAllBytes(file));
                Files.write(file, format.transformClass(old, framed));
            }
        }
    }
}
