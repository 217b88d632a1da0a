// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.join.EnrollmentDirectoryBuilder;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;

/**
 * A node whose enrollment directory is being created on this host, to be copied to the node's own
 * host afterwards.
 */
record StagedEnrollmentDirectory(String name, EnrollmentDirectoryBuilder directory) {
  /** Generates and registers the node's keys, or resumes an enrollment that was interrupted. */
  static StagedEnrollmentDirectory start(
      String name, Path target, AuthorityDirectory authority, SecureRandom random)
      throws IOException {
    var registrations = authority.registrationStore();
    var validKeys = registrations.of(name).validKeys();
    if (validKeys != null && !EnrollmentDirectoryBuilder.hasKeys(target)) {
      throw alreadyRegistered(name);
    }
    var node =
        new StagedEnrollmentDirectory(name, EnrollmentDirectoryBuilder.prepare(target, random));
    if (validKeys == null) {
      registrations.register(name, new NodeKeys(node.recordKey(), node.directory.ike().ikeKey()));
    } else if (!validKeys.recordKey().equals(node.recordKey())) {
      throw alreadyRegistered(name);
    }
    return node;
  }

  RecordPublicKey recordKey() {
    return directory.record().recordKey();
  }

  /**
   * Writes the certificate and records that the node needs in order to start, verifies them, and
   * renames the directory to its final name.
   */
  void finish(NodeGrant grant, List<SignedRecord> published, AuthorityDirectory authority)
      throws IOException {
    if (grant.roles().contains(NodeRole.CLOUD)) {
      directory.files().put(AuthorityDirectories.KEY_FILE, authority.keyPem());
    }
    try {
      directory.fill(
          authority.certificate(grant),
          authority.issuer().certificate(),
          authority.root(),
          OfflineAuthorityRunner.recordsFor(name, published));
    } catch (IllegalArgumentException untrusted) {
      throw new IOException(
          ("nodes would not trust the grant (admission record) that authority %s issued for %s;"
                  + " check that the trust bundle in its file '%s' lists this authority")
              .formatted(authority.path(), name, AuthorityDirectories.TRUST_FILE),
          untrusted);
    }
    directory.files().finish();
  }

  private static IOException alreadyRegistered(String name) {
    return new IOException(
        ("%s is already registered; use its existing enrollment directory. If that directory is"
                + " lost or compromised, run 'selvedge revoke %s' and enroll the node again")
            .formatted(name, name));
  }
}
