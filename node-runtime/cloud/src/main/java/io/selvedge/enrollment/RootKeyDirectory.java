// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;

/**
 * The directory with a fabric's offline root key, which determines the authorities that nodes
 * trust. No node has this key. It is needed only to create or replace an authority.
 */
public record RootKeyDirectory(Path path) {
  /** Generates the root key of a new fabric in a new directory. */
  public static RootKeyDirectory create(Path path, SecureRandom random) throws IOException {
    var created = SecretDirectory.begin(path);
    var keys = RecordKeyPair.generate(random);
    created.put("root.key", keys.toPem());
    created.put("root.pub", keys.recordKey().hex() + "\n");
    created.finish();
    return new RootKeyDirectory(path);
  }

  /** Returns the path of the private key file. */
  public Path key() {
    return path.resolve("root.key");
  }

  public RecordSigner signer() throws IOException {
    return RecordSigningKeyFile.read(
        key(), "specify the directory created by 'selvedge enroll root'");
  }
}
