// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.nio.file.Path;

/**
 * An IKE key pair of this node.
 *
 * @param privateKey the private key in PKCS#8 format, encoded as DER or PEM
 */
public record LocalIkeKeyPair(IkeKey publicKey, Bytes privateKey) {

  /**
   * Reads the private key from a file. Whether it matches the public key is verified only when it
   * is loaded into the IKE daemon.
   */
  public static LocalIkeKeyPair read(Path file, IkeKey publicKey) throws IOException {
    return new LocalIkeKeyPair(
        publicKey, Bytes.of(SecretFile.read(file, SecretFile.MAX_KEY_BYTES)));
  }

  IpsecResource.LocalPrivateKey resource() {
    return new IpsecResource.LocalPrivateKey(publicKey);
  }

  @Override
  public String toString() {
    return "OwnIkeKey[" + publicKey + "]";
  }
}
