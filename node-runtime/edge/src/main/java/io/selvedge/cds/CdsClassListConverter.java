// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cds;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts a recorded class list, such as {@code node.classlist}, into the input of {@code java
 * -Xshare:dump}, which then archives the classes already linked (JEP 483).
 *
 * <p>The JVM identifies the references to link by their constant pool indexes, which change with
 * every compilation. A recorded list therefore contains only names: each line has the binary name
 * of a class with slashes, followed by the names of the methods that implement its used lambdas.
 * Lines that start with {@code @} or {@code #} are copied.
 */
public final class CdsClassListConverter {
  private CdsClassListConverter() {}

  /**
   * Converts a list for the classes on this JVM's class path.
   *
   * @param args the recorded list, and the file to write
   */
  public static void main(String[] args) throws IOException {
    Files.write(Path.of(args[1]), resolve(Files.readAllLines(Path.of(args[0]))));
  }

  /** Returns the lines for the JVM. Classes and lambdas that no longer exist are omitted. */
  static List<String> resolve(List<String> recorded) throws IOException {
    var lines = new ArrayList<String>();
    var references = new ArrayList<String>();
    for (var line : recorded) {
      if (line.startsWith("@") || line.startsWith("#")) {
        lines.add(line);
        continue;
      }
      var words = List.of(line.split(" ", -1));
      var name = words.getFirst();
      try (var file = ClassLoader.getSystemResourceAsStream(name + ".class")) {
        if (file != null) {
          lines.add(name);
          var indexes = new StringBuilder("@cp ").append(name);
          for (var entry : ClassFile.of().parse(file.readAllBytes()).constantPool()) {
            if (isLinked(entry, words)) {
              indexes.append(' ').append(entry.index());
            }
          }
          references.add(indexes.toString());
        }
      }
    }
    // The references come last, because the JVM skips those to classes that it has not loaded.
    lines.addAll(references);
    return lines;
  }

  private static boolean isLinked(PoolEntry entry, List<String> lambdas) {
    if (entry instanceof InvokeDynamicEntry call) {
      var arguments = call.bootstrap().arguments();
      return arguments.size() > 1
          && arguments.get(1) instanceof MethodHandleEntry body
          && lambdas.contains(body.reference().name().stringValue());
    }
    return entry instanceof ClassEntry || entry instanceof MemberRefEntry;
  }
}
