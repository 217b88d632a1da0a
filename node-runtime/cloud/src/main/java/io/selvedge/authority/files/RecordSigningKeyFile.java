// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.file.SecretFile;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Loads an Ed25519 private key from a PKCS#8 PEM file (RFC 8410) as a record signer. The file must
 * be accessible only to its owner.
 */
public final class RecordSigningKeyFile {
  private RecordSigningKeyFile() {}

  /**
   * Loads a key file that the operator may not have installed yet.
   *
   * @param ifMissing the advice to include in the error message if the file does not exist
   */
  public static RecordSigner read(Path file, String ifMissing) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException("%s is missing: %s".formatted(file, ifMissing));
    }
    return read(file);
  }

  public static RecordSigner read(Path file) throws IOException {
    try {
      var keys = RecordKeyPair.fromPem(SecretFile.text(file));
      return new RecordSigner(keys.privateKey(), keys.recordKey());
    } catch (IllegalArgumentException notAKey) {
      throw new IOException(
          file + " does not contain an Ed25519 private key; replace it with a valid key file",
          notAKey);
    }
  }
}
