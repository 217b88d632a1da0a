// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

import java.io.IOException;
import java.lang.invoke.LambdaMetafactory;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.TreeSet;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import org.objectweb.asm.AnnotationVisitor;
import org.objectweb.asm.Attribute;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Takes out of the jars that an edge loads what no edge uses: each byte of them is in its memory,
 * and work at each start.
 */
void main(String[] args) throws IOException {
    var folder = Path.of(args[0]);
    var names = new TreeSet<String>();
    try (var edge = Files.newDirectoryStream(folder, "edge-*.jar");
            var signed = Files.newDirectoryStream(folder, "bc*.jar")) {
        for (var jar : edge) {
            names.add(jar.getFileName().toString());
            names.addAll(classPath(jar));
        }
        signed.forEach(jar -> names.add(jar.getFileName().toString()));
    }
    var markers = Files.createDirectories(folder.resolveSibling("lean"));
    var program = Files.getLastModifiedTime(Path.of(args[1]));
    names.parallelStream().forEach(name -> shorten(folder.resolve(name), markers.resolve(name), program));
}

/** Shortens a jar, unless its marker shows that this version of the program has done so. */
static void shorten(Path jar, Path marker, FileTime program) {
    try {
        if (Files.exists(marker)
                && Files.getLastModifiedTime(marker).compareTo(program) > 0
                && Files.readString(marker).equals(identity(jar))) {
            return;
        }
        try (var files = FileSystems.newFileSystem(jar);
                var all = Files.walk(files.getPath("/"))) {
            for (var file : all.filter(Files::isRegularFile).toList()) {
                shorten(file);
            }
        }
        Files.writeString(marker, identity(jar));
    } catch (IOException failed) {
        throw new UncheckedIOException(jar.toString(), failed);
    }
}

static String identity(Path jar) throws IOException {
    return Files.size(jar) + " " + Files.getLastModifiedTime(jar);
}

static List<String> classPath(Path jar) throws IOException {
    try (var file = new JarFile(jar.toFile())) {
        var names = file.getManifest().getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
        return Arrays.stream(names.split(" ")).map(name -> name.replace("lib/", "")).toList();
    }
}

static void shorten(Path file) throws IOException {
    var name = file.toString();
    if (name.matches("/META-INF/([^/]+\\.(SF|DSA|RSA)|versions/.*/bouncycastle/.*)")
            || name.equals("/META-INF/services/java.security.Provider")
            || name.matches("/org/bouncycastle/(jcajce/provider|pqc)/.*")) {
        Files.delete(file);
    } else if (name.equals("/" + JarFile.MANIFEST_NAME)) {
        // What it tells of single files, as signed ones do, is read at each start, and kept.
        var manifest = new Manifest();
        try (var in = Files.newInputStream(file)) {
            manifest.read(in);
        }
        manifest.getEntries().clear();
        try (var out = Files.newOutputStream(file)) {
            manifest.write(out);
        }
    } else if (name.equals("/reference.conf")) {
        // Akka's are mostly comments, and are read before anything else can begin; ours is for people too.
        var text = Files.readString(file);
        if (!text.contains("selvedge") && !text.contains("\"\"\"")) {
            Files.writeString(file, text.replaceAll("(?m)^\\s*((#|//).*\\n|\\n)|^ +", ""));
        }
    } else if (name.endsWith(".class") && !name.endsWith("-info.class")) {
        var made = new ClassWriter(0);
        new ClassReader(Files.readAllBytes(file)).accept(new LeanClass(made), 0);
        Files.write(file, made.toByteArray());
    }
}

/** Without what only debuggers and Scala's compiler read. */
static final class LeanClass extends ClassVisitor {
    LeanClass(ClassVisitor next) {
        super(Opcodes.ASM9, next);
    }

    @Override
    public AnnotationVisitor visitAnnotation(String type, boolean visible) {
        return type.startsWith("Lscala/reflect/Scala") ? null : super.visitAnnotation(type, visible);
    }

    @Override
    public void visitAttribute(Attribute ofScala) {}

    @Override
    public MethodVisitor visitMethod(
            int access, String name, String type, String generic, String[] thrown) {
        return name.equals("$deserializeLambda$")
                ? null
                : new LeanMethod(super.visitMethod(access, name, type, generic, thrown));
    }
}

/**
 * Scala's lambdas, and ours for Akka, can be serialized, which nobody does, and no class archive takes
 * such ones: a node would make seven hundred at each start.
 */
static final class LeanMethod extends MethodVisitor {
    private static final String METAFACTORY =
            "(Ljava/lang/invoke/MethodHandles$Lookup;Ljava/lang/String;Ljava/lang/invoke/MethodType;"
                    + "Ljava/lang/invoke/MethodType;Ljava/lang/invoke/MethodHandle;"
                    + "Ljava/lang/invoke/MethodType;)Ljava/lang/invoke/CallSite;";

    LeanMethod(MethodVisitor next) {
        super(Opcodes.ASM9, next);
    }

    @Override
    public void visitLocalVariable(
            String name, String type, String generic, Label from, Label to, int index) {}

    @Override
    public void visitInvokeDynamicInsn(String name, String type, Handle factory, Object... with) {
        if (isOrdinary(factory, with)) {
            var plain =
                    new Handle(
                            factory.getTag(), factory.getOwner(), "metafactory", METAFACTORY, false);
            super.visitInvokeDynamicInsn(name, type, plain, Arrays.copyOf(with, 3));
        } else {
            super.visitInvokeDynamicInsn(name, type, factory, with);
        }
    }

    /** With no other bridge than to its own type, which only reflection looks for. */
    private static boolean isOrdinary(Handle factory, Object... with) {
        if (!factory.getName().equals("altMetafactory")) {
            return false;
        }
        int flags = (int) with[3];
        return flags == LambdaMetafactory.FLAG_SERIALIZABLE
                || flags == (LambdaMetafactory.FLAG_SERIALIZABLE | LambdaMetafactory.FLAG_BRIDGES)
                        && Arrays.stream(with, 5, with.length).allMatch(with[2]::equals);
    }
}
