// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.disk.AtomicFile;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.pki.TlsIdentity;
import io.selvedge.replication.record.RecordSigner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;

/** Generates keys, registrations and TLS stores for tests. */
final class KeyFixtures {
  private static final SecureRandom RANDOM = new SecureRandom();

  private KeyFixtures() {}

  static RecordSigner signer() {
    var keys = RecordKeyPair.generate(RANDOM);
    return new RecordSigner(keys.privateKey(), keys.recordKey());
  }

  static void writeNewKey(Path file) throws IOException {
    AtomicFile.writeSecret(file, RecordKeyPair.generate(RANDOM).toPem());
  }

  static void register(Path directory, String node) throws IOException {
    Files.writeString(
        directory.resolve(node + ".properties"),
        "record-key=%s\nike-key=%s\n"
            .formatted(signer().key().hex(), IkeKeys.generate(RANDOM).ikeKey()));
    if (node.startsWith("cloud")) {
      Files.writeString(directory.resolve(node + ".role"), "AUTHORITY");
    }
  }

  /** Writes TLS stores with new keys for a node into an existing directory. */
  static TlsStores stores(CertificateAuthority issuer, IpAddress node, Path directory)
      throws IOException {
    var random = new SecureRandom();
    var keys = IkeKeys.generate(random);
    var certificate =
        issuer.issue(
            new CertificateAuthority.CertificateSubject("test", "node", node),
            keys.ikeKey(),
            Instant.now(),
            random);
    return TlsStores.write(
        directory, new TlsIdentity(keys.privateKey(), certificate, issuer.certificate()), random);
  }
}
