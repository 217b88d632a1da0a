// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.renewal.NodeCertificateManager;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.pki.TlsIdentity;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;

/**
 * A node's enrollment directory while it is being created. The keys are written to disk before
 * their public halves are sent anywhere, so an interrupted enrollment resumes with the same keys.
 */
public record EnrollmentDirectoryBuilder(SecretDirectory files, RecordKeyPair record, IkeKeys ike) {
  private static final String RECORD_KEY = "record.key";
  private static final String IKE_KEY = "ike.key";

  /**
   * Returns whether an unfinished enrollment for the target directory has already generated keys.
   */
  public static boolean hasKeys(Path target) throws IOException {
    return !new SecretDirectory(target).text(IKE_KEY, "").isEmpty();
  }

  /** Starts an enrollment with new keys, or resumes it with the existing keys. */
  public static EnrollmentDirectoryBuilder prepare(Path target, SecureRandom random)
      throws IOException {
    var files = SecretDirectory.begin(target);
    if (!hasKeys(target)) {
      files.put(RECORD_KEY, RecordKeyPair.generate(random).toPem());
      files.put(IKE_KEY, IkeKeys.generate(random).toPem());
    }
    return new EnrollmentDirectoryBuilder(
        files,
        RecordKeyPair.fromPem(files.text(RECORD_KEY, "")),
        IkeKeys.fromPem(files.text(IKE_KEY, "")));
  }

  /** Replaces the keys with those of an existing enrollment directory. */
  EnrollmentDirectoryBuilder withKeysOf(Path enrollment) throws IOException {
    for (var key : List.of(RECORD_KEY, IKE_KEY)) {
      files.put(key, SecretFile.text(enrollment.resolve(key)));
    }
    return prepare(files.target(), new SecureRandom());
  }

  /** Discards the keys, so that the next call of {@link #prepare} generates new keys. */
  static void discardKeys(SecretDirectory files) throws IOException {
    files.remove(IKE_KEY);
  }

  /**
   * Replaces the certificate in an existing enrollment directory. The node's key stays the same.
   */
  public static void replaceCertificate(
      Path enrollment, X509Certificate certificate, X509Certificate authority) throws IOException {
    var ike = IkeKeys.fromPem(SecretFile.text(enrollment.resolve(IKE_KEY)));
    AtomicFile.delete(enrollment.resolve(NodeCertificateManager.FILE));
    TlsStores.write(
        enrollment, new TlsIdentity(ike.privateKey(), certificate, authority), new SecureRandom());
  }

  /** Returns a proof for the given authority that this node has both private keys. */
  public Bytes provePossession(RecordPublicKey authority) {
    return ProofOfPossession.prove(
        new RecordSigner(record.privateKey(), record.recordKey()),
        ike.ikeKey(),
        ike.privateKey(),
        authority);
  }

  /**
   * Writes the certificates, the root key and the records to the directory, and checks that a node
   * can start from them.
   *
   * @throws IllegalArgumentException if the records contain no trusted grant for this node
   */
  public void fill(
      X509Certificate certificate,
      X509Certificate authority,
      RecordPublicKey root,
      Collection<SignedRecord> records)
      throws IOException {
    var tls = new TlsIdentity(ike.privateKey(), certificate, authority);
    TlsStores.write(files.stagingDir(), tls, new SecureRandom());
    files.put("root.pub", root.hex() + "\n");
    RecordBundleFile.write(files.stagingDir().resolve("records"), records);
    NodeIdentity.load(files.stagingDir());
  }
}
