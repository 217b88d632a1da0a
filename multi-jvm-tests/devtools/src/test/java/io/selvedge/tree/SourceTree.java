// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Lists the Java source files of this checkout. */
final class SourceTree {
    /** The root of the checkout, resolved from the module directory in which tests run. */
    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private SourceTree() {}

    /** Returns the main and test Java files of all modules, except {@code package-info.java}. */
    static List<Path> types() {
        try (var files = Files.walk(ROOT)) {
            return files.filter(SourceTree::isType).sorted().toList();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    static String nameOf(Path type) {
        return type.getFileName().toString().replace(".java", "");
    }

    private static boolean isType(Path file) {
        var path = ROOT.relativize(file).toString();
        return path.endsWith(".java")
                && path.contains("/src/")
                && !path.endsWith("package-info.java")
                && Stream.of("target/", "/target/")
                        .noneMatch(built -> path.startsWith(built) || path.contains("/" + built));
    }
}
