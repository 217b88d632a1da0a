// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.file.SecretFile;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Command-line options that include the private keys in a backup or restore, and supply the
 * passphrase that encrypts them.
 */
final class PassphraseOptions {
  @Option(
      names = "--with-key",
      description =
          "Include the authority's private key and the CA for node"
              + " certificates, encrypted with a passphrase.")
  private boolean withKey;

  @Option(
      names = "--passphrase-file",
      paramLabel = "FILE",
      description = "Read the passphrase from this file instead of prompting for it.")
  private @Nullable Path file;

  /**
   * Returns the passphrase from the file or the terminal, or null if {@code --with-key} was not
   * given.
   */
  char @Nullable [] passphrase() throws IOException {
    if (!withKey) {
      return null;
    }
    var given = file == null ? prompt() : SecretFile.text(file).toCharArray();
    if (given.length == 0) {
      throw new IOException("the passphrase is empty; enter a strong passphrase");
    }
    return given;
  }

  private static char[] prompt() throws IOException {
    return Optional.ofNullable(System.console())
        .filter(Console::isTerminal)
        .map(console -> console.readPassword("Passphrase: "))
        .orElseThrow(() ->
            new IOException(
                "cannot prompt for a passphrase without a terminal; use --passphrase-file"));
  }
}
