// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.replication.record.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;

/**
 * Enrolls this host as the node that an invitation names. An interrupted join can be repeated and
 * resumes with the same keys, until {@link #complete} is called.
 *
 * @param directory the enrollment directory to create; it must not exist yet
 * @param clock this host's clock
 */
public record NodeInvitationJoiner(NodeInvitation invitation, Path directory, InstantSource clock) {
  /**
   * The name of the file that stores a hash of the invitation's secret. The file shows whether the
   * existing keys were generated for the same invitation.
   */
  private static final String MARKER_FILE = "invitation";

  private static final int MARKER_SIZE_MAX = 1_024;

  public NodeInvitationJoiner(NodeInvitation invitation, Path directory) {
    this(invitation, directory, InstantSource.system());
  }

  /** Joins the fabric, writes the enrollment directory, and returns the node's grant. */
  public NodeGrant join() throws IOException {
    return join(JoinClient.JOIN, prepare(MARKER_FILE, marker()));
  }

  NodeGrant join(String path, EnrollmentDirectoryBuilder node) throws IOException {
    var request =
        new JoinRequest(
            invitation.node(),
            invitation.secret(),
            node.record().recordKey(),
            CertificateRequest.make(invitation.fabric(), invitation.node(), node.ike()),
            node.provePossession(invitation.authority()));
    try (var client = new JoinClient(invitation)) {
      var answer = JoinResponse.parse(client.post(path, request));
      answer.requireValidAt(clock.instant());
      var grant = answer.verify(invitation, node.record().recordKey(), node.ike().ikeKey());
      node.fill(answer.certificate(), answer.authority(), invitation.root(), answer.records());
      if (!answer.authorityKey().isEmpty()) {
        node.files().put(NodeIdentity.AUTHORITY_KEY, answer.authorityKey());
      }
      node.files().finish();
      confirm(client, request);
      return grant;
    }
  }

  /**
   * Returns whether this invitation has already produced the enrollment directory, and {@link
   * #complete} has not been called since.
   */
  public boolean isJoined() throws IOException {
    var marker = directory.resolve(MARKER_FILE);
    return Files.exists(marker) && BoundedFileReader.text(marker, MARKER_SIZE_MAX).equals(marker());
  }

  /**
   * Marks the host's setup as complete, so that the join can no longer be resumed with the same
   * invitation.
   */
  public void complete() throws IOException {
    AtomicFile.delete(directory.resolve(MARKER_FILE));
  }

  private String marker() {
    return Sha256.of(invitation.secret()).hex();
  }

  /**
   * Prepares the enrollment directory. Existing keys are reused only if the marker file has the
   * given content, so a different invitation gets new keys.
   */
  EnrollmentDirectoryBuilder prepare(String file, String marker) throws IOException {
    var files = SecretDirectory.begin(directory);
    if (!files.text(file, "").equals(marker)) {
      EnrollmentDirectoryBuilder.discardKeys(files);
      files.put(file, marker);
    }
    return EnrollmentDirectoryBuilder.prepare(directory, new SecureRandom());
  }

  /**
   * Confirms the join to the cloud node, so that {@code selvedge invite} can stop waiting. If the
   * confirmation is lost, that command waits until the invitation expires.
   */
  private static void confirm(JoinClient client, JoinRequest request) {
    try {
      client.post(JoinClient.JOINED, request);
    } catch (IOException lost) {
      // The node is fully enrolled, so the join has succeeded.
    }
  }
}
