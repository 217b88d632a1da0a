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
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Removes unused content from the library jars that a node loads, to reduce the node's memory use
 * and startup time.
 */
void main(String[] args) throws IOException {
  var directory = Path.of(args[0]);
  var names = new TreeSet<String>();
  try (var edge = Files.newDirectoryStream(directory, "edge-*.jar");
      // Bouncy Castle's jars are signed, and the others have serializable lambdas.
      var cloud =
          Files.newDirectoryStream(directory, "{bc,akka-,slick,spray-,actors-,cloud-}*.jar")) {
    for (var jar : edge) {
      names.add(jar.getFileName().toString());
      names.addAll(classPath(jar));
    }
    cloud.forEach(jar -> names.add(jar.getFileName().toString()));
  }
  var markers = Files.createDirectories(directory.resolveSibling("lean"));
  var program = Files.getLastModifiedTime(Path.of(args[1]));
  names.parallelStream()
      .forEach(name -> shrink(directory.resolve(name), markers.resolve(name), program));
}

/**
 * Shrinks a jar, unless its marker file shows that the current version of this program has already
 * done so.
 */
static void shrink(Path jar, Path marker, FileTime program) {
  try {
    if (Files.exists(marker)
        && Files.getLastModifiedTime(marker).compareTo(program) > 0
        && Files.readString(marker).equals(fingerprint(jar))) {
      return;
    }
    try (var files = FileSystems.newFileSystem(jar);
        var all = Files.walk(files.getPath("/"))) {
      for (var file : all.filter(Files::isRegularFile).toList()) {
        shrink(file);
      }
    }
    Files.writeString(marker, fingerprint(jar));
  } catch (IOException failed) {
    throw new UncheckedIOException(jar.toString(), failed);
  }
}

static String fingerprint(Path jar) throws IOException {
  return Files.size(jar) + " " + Files.getLastModifiedTime(jar);
}

static List<String> classPath(Path jar) throws IOException {
  try (var file = new JarFile(jar.toFile())) {
    var names = file.getManifest().getMainAttributes().getValue(Attributes.Name.CLASS_PATH);
    return Arrays.stream(names.split(" ")).map(name -> name.replace("lib/", "")).toList();
  }
}

static void shrink(Path file) throws IOException {
  var name = file.toString();
  if (name.matches("/META-INF/([^/]+\\.(SF|DSA|RSA)|versions/.*/bouncycastle/.*)")
      || name.equals("/META-INF/services/java.security.Provider")
      || name.matches("/org/bouncycastle/(jcajce/provider|pqc)/.*")) {
    Files.delete(file);
  } else if (name.equals("/" + JarFile.MANIFEST_NAME)) {
    // Drop the per-file manifest entries of signed jars, which the JVM reads at every start and
    // keeps in memory.
    var manifest = new Manifest();
    try (var in = Files.newInputStream(file)) {
      manifest.read(in);
    }
    manifest.getEntries().clear();
    try (var out = Files.newOutputStream(file)) {
      manifest.write(out);
    }
  } else if (name.equals("/reference.conf")) {
    // Akka's reference.conf files are mostly comments, and parsing them delays startup.
    // Selvedge's own file keeps its comments because it is also documentation.
    var text = Files.readString(file);
    if (!text.contains("selvedge") && !text.contains("\"\"\"")) {
      Files.writeString(file, text.replaceAll("(?m)^\\s*((#|//).*\\n|\\n)|^ +", ""));
    }
  } else if (name.endsWith(".class") && !name.endsWith("-info.class")) {
    var writer = new ClassWriter(0);
    new ClassReader(Files.readAllBytes(file)).accept(new LeanClass(writer), 0);
    Files.write(file, writer.toByteArray());
  }
}

/** Copies a class without the metadata that only debuggers and the Scala compiler use. */
static final class LeanClass extends ClassVisitor {
  private String self = "";

  /**
   * Whether the class belongs to Scala or Akka, whose generic member types and parameter names no
   * library reads by reflection.
   */
  private boolean scala;

  LeanClass(ClassVisitor next) {
    super(Opcodes.ASM9, next);
  }

  @Override
  public void visit(
      int version, int access, String name, String generic, String parent, String[] interfaces) {
    self = name;
    scala = name.startsWith("scala/") || name.startsWith("akka/");
    super.visit(version, access, name, generic, parent, interfaces);
  }

  /** Reflection needs only the entries of the class itself and of its members. */
  @Override
  public void visitInnerClass(String name, String outer, String simple, int access) {
    if (!scala || name.equals(self) || outer == null || outer.equals(self)) {
      super.visitInnerClass(name, outer, simple, access);
    }
  }

  @Override
  public FieldVisitor visitField(
      int access, String name, String type, String generic, Object value) {
    return super.visitField(access, name, type, scala ? null : generic, value);
  }

  @Override
  public AnnotationVisitor visitAnnotation(String type, boolean visible) {
    return type.startsWith("Lscala/reflect/Scala") ? null : super.visitAnnotation(type, visible);
  }

  @Override
  public void visitAttribute(Attribute scalaAttribute) {}

  @Override
  public MethodVisitor visitMethod(
      int access, String name, String type, String generic, String[] thrown) {
    return name.equals("$deserializeLambda$")
        ? null
        : new LeanMethod(
            super.visitMethod(access, name, type, scala ? null : generic, thrown), scala);
  }
}

/**
 * Copies a method, dropping local variable names and turning serializable lambdas into plain
 * lambdas. Scala's lambdas and Selvedge's lambdas for Akka are serializable but are never
 * serialized. A class data sharing (CDS) archive cannot store such lambdas, so a node would
 * otherwise generate about 700 classes at every start.
 */
static final class LeanMethod extends MethodVisitor {
  private static final String METAFACTORY =
      "(Ljava/lang/invoke/MethodHandles$Lookup;Ljava/lang/String;Ljava/lang/invoke/MethodType;"
          + "Ljava/lang/invoke/MethodType;Ljava/lang/invoke/MethodHandle;"
          + "Ljava/lang/invoke/MethodType;)Ljava/lang/invoke/CallSite;";

  private final boolean scala;

  LeanMethod(MethodVisitor next, boolean scala) {
    super(Opcodes.ASM9, next);
    this.scala = scala;
  }

  @Override
  public void visitParameter(String name, int access) {
    if (!scala) {
      super.visitParameter(name, access);
    }
  }

  @Override
  public void visitLocalVariable(
      String name, String type, String generic, Label from, Label to, int index) {}

  @Override
  public void visitInvokeDynamicInsn(String name, String type, Handle factory, Object... with) {
    if (canUsePlainFactory(factory, with)) {
      var plain =
          new Handle(factory.getTag(), factory.getOwner(), "metafactory", METAFACTORY, false);
      super.visitInvokeDynamicInsn(name, type, plain, Arrays.copyOf(with, 3));
    } else {
      super.visitInvokeDynamicInsn(name, type, factory, with);
    }
  }

  /**
   * Returns whether a serializable lambda can be created with the plain metafactory. This requires
   * that it has no bridge method other than one for its own type, which only reflection would use.
   */
  private static boolean canUsePlainFactory(Handle factory, Object... with) {
    if (!factory.getName().equals("altMetafactory")) {
      return false;
    }
    int flags = (int) with[3];
    return flags == LambdaMetafactory.FLAG_SERIALIZABLE
        || flags == (LambdaMetafactory.FLAG_SERIALIZABLE | LambdaMetafactory.FLAG_BRIDGES)
            && Arrays.stream(with, 5, with.length).allMatch(with[2]::equals);
  }
}
