// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The secrets of an authority that cannot be recreated: its record signing key and the CA for node
 * certificates. They are serialized as concatenated PEM blocks.
 *
 * @param files the signing key file, followed by the CA key and certificate files if this node has
 *     an authority directory
 */
public record AuthoritySecrets(List<Path> files) {
  private static final Pattern PEM_BLOCK_END = Pattern.compile("(?<=-----END [A-Z ]{1,30}-----\n)");

  public AuthoritySecrets {
    files = List.copyOf(files);
  }

  static AuthoritySecrets of(Path key, @Nullable AuthorityDirectories directories) {
    return new AuthoritySecrets(
        directories == null
            ? List.of(key)
            : List.of(
                key,
                directories.state().resolve(AuthorityDirectories.CA_KEY),
                directories.state().resolve(AuthorityDirectories.CA_CERTIFICATE)));
  }

  /** Returns whether the CA files exist in addition to the signing key. */
  public boolean includesCa() {
    return files.size() > 1 && files.stream().allMatch(Files::exists);
  }

  /** Returns all secrets as PEM text, or only the signing key if a CA file is missing. */
  Bytes read() throws IOException {
    var text = new StringBuilder();
    for (var file : includesCa() ? files : files.subList(0, 1)) {
      text.append(text(file)).append('\n');
    }
    return Bytes.utf8(text.toString());
  }

  /**
   * Writes each PEM block to its file, which is readable only by its owner from the moment it is
   * created. Fails if a file already exists with different content.
   */
  void put(String text) throws IOException {
    var texts = PEM_BLOCK_END.splitAsStream(text).toList();
    for (int i = 0; i < Math.min(texts.size(), files.size()); i++) {
      var file = files.get(i);
      if (Files.notExists(file)) {
        SecretFile.createDirectories(file.toAbsolutePath().resolveSibling(""));
        AtomicFile.writeSecret(file, texts.get(i));
      } else if (!text(file).equals(texts.get(i).strip())) {
        throw new IOException(
            ("%s already contains a different key. Move the file away"
                    + " or, if it is newer than the backup, omit --with-key")
                .formatted(file));
      }
    }
  }

  private static String text(Path file) throws IOException {
    return file.endsWith(AuthorityDirectories.CA_CERTIFICATE)
        ? BoundedFileReader.text(file, SecretFile.MAX_KEY_BYTES).strip()
        : SecretFile.text(file);
  }
}
