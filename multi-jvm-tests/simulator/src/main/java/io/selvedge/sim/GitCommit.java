// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Finds the Git commit of the running build, so that a simulation can be reproduced. The launcher
 * passes the commit as a system property. In tests it is read from the checkout that contains the
 * working directory.
 */
final class GitCommit {
  private static final int SHORT_HASH_LENGTH = 10;

  private GitCommit() {}

  static String name() {
    var property = System.getProperty("selvedge.commit", "");
    return property.isEmpty() ? ofCheckout(Path.of("").toAbsolutePath()) : property;
  }

  static String ofCheckout(Path directory) {
    for (Path current = directory; current != null; current = current.getParent()) {
      var git = current.resolve(".git");
      if (Files.exists(git)) {
        try {
          var commit = head(Files.isDirectory(git) ? git : worktreeGitDir(git));
          return commit == null ? "unknown" : commit.substring(0, SHORT_HASH_LENGTH);
        } catch (IOException | StringIndexOutOfBoundsException unreadable) {
          return "unknown";
        }
      }
    }
    return "unknown";
  }

  /**
   * Resolves the Git directory of a worktree, where {@code .git} is a file that contains the path
   * of that directory.
   */
  private static Path worktreeGitDir(Path file) throws IOException {
    var content = Files.readString(file).strip();
    return file.resolveSibling(content.substring(content.indexOf(' ') + 1));
  }

  private static @Nullable String head(Path git) throws IOException {
    var head = Files.readString(git.resolve("HEAD")).strip();
    if (!head.startsWith("ref: ")) {
      return head;
    }
    var name = head.substring("ref: ".length());
    var common = git.resolve("commondir");
    var shared = Files.exists(common) ? git.resolve(Files.readString(common).strip()) : git;
    if (Files.exists(shared.resolve(name))) {
      return Files.readString(shared.resolve(name)).strip();
    }
    try (var packed = Files.lines(shared.resolve("packed-refs"))) {
      return packed.filter(line -> line.endsWith(" " + name)).findFirst().orElse(null);
    }
  }
}
