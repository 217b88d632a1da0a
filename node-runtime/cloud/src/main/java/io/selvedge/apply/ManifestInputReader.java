// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;

/**
 * Reads the manifests that are passed to a command: a file, a directory, or {@code -} for standard
 * input.
 */
public final class ManifestInputReader {

  private ManifestInputReader() {}

  /** Returns the change that adds the manifests to a directory. */
  static ManifestChange of(Path path) throws IOException {
    if (!isPiped(path)) {
      return ManifestChange.adding(path);
    }
    var bytes = ManifestChange.content(System.in);
    if (bytes.length == 0) {
      throw CommandException.usage(
          "standard input is empty; check the output of the command that is piped in");
    }
    return ManifestChange.put("stdin.yaml", bytes);
  }

  /** Returns the text of a file, or an empty string if it is not valid UTF-8. */
  public static String text(DirectorySnapshot.Complete directory, String file) {
    try {
      return directory.text(file);
    } catch (CharacterCodingException notText) {
      return "";
    }
  }

  /** Reads the manifests as a standalone directory snapshot. */
  static DirectorySnapshot.Complete standalone(Path path) throws IOException {
    return (DirectorySnapshot.Complete) of(path).preview(DirectorySnapshot.Complete.EMPTY);
  }

  static String name(Path path) {
    return isPiped(path) ? "standard input" : path.toString();
  }

  static boolean isPiped(Path path) {
    return path.toString().equals("-");
  }
}
