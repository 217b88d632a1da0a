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
 * Gives the classes of picocli's jar the stack maps that they lack, being compiled for Java 5. Only
 * then does a class archive take them; else a JVM that needs them verifies them at each start.
 *
 * <p>It also gets the class of Groovy that picocli asks for at each start: one that is nowhere is
 * looked for in every jar.
 */
void main(String[] args) throws Exception {
    var jar = Path.of(args[0]);
    try (var loader = new URLClassLoader(new URL[] {jar.toUri().toURL()});
            var files = FileSystems.newFileSystem(jar)) {
        if (Files.exists(files.getPath("/groovy"))) {
            return; // An earlier build has done all this.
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
                                (made, part) ->
                                        made.with(
                                                part instanceof ClassFileVersion
                                                        ? ClassFileVersion.of(JAVA_8_VERSION, 0)
                                                        : part));
        var groovy = Files.createDirectories(files.getPath("/groovy/lang"));
        Files.write(
                groovy.resolve("Closure.class"),
                format.build(
                        ClassDesc.of("groovy.lang.Closure"),
                        made -> made.withVersion(JAVA_8_VERSION, 0)));
        var time = Files.getLastModifiedTime(files.getPath("/picocli")); // or no two builds are equal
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
