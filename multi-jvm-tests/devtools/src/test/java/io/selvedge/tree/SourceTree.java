// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists the source files of this checkout. */
final class SourceTree {
  /** The root of the checkout, resolved from the module directory in which tests run. */
  static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

  private static final Pattern SKIPPED = Pattern.compile("target|__pycache__|\\.(?!ci$|mvn$).*");

  private SourceTree() {}

  /** Returns all files, except build output and the hidden files of Git and editors. */
  static List<Path> files() {
    return filesBelow(ROOT).sorted().toList();
  }

  /** Returns the main and test Java files of all modules, except {@code package-info.java}. */
  static List<Path> types() {
    return files().stream().filter(SourceTree::isType).toList();
  }

  static String nameOf(Path type) {
    return type.getFileName().toString().replace(".java", "");
  }

  private static Stream<Path> filesBelow(Path directory) {
    try (var entries = Files.list(directory)) {
      return entries
          .filter(entry -> !SKIPPED.matcher(entry.getFileName().toString()).matches())
          .toList()
          .stream()
          .flatMap(entry -> Files.isDirectory(entry) ? filesBelow(entry) : Stream.of(entry));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static boolean isType(Path file) {
    var path = ROOT.relativize(file).toString();
    return path.endsWith(".java") && path.contains("/src/") && !path.endsWith("package-info.java");
  }
}
