// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The files of this checkout that are sources. */
final class SourceTree {
    /** Tests run in the folder of their module. */
    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private SourceTree() {}

    /** All Java files of all modules, tests too, but for those that only describe a package. */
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
