// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.List;
import java.util.Set;

/**
 * A node's identity, loaded from its enrollment directory.
 *
 * @param root the fabric's root key, which determines the trusted authorities
 * @param ikeKeyFile the file with the private key for the IKE daemon
 * @param records the initial signed records: the fabric's settings, the node's own grant, the
 *     connectors' grants and the root's list of trusted authorities
 */
public record NodeIdentity(
    RecordSubjectId subject,
    NodeGrant grant,
    RecordPublicKey root,
    RecordSigner signer,
    Path ikeKeyFile,
    List<SignedRecord> records) {
  /** The file in which a node that runs the authority receives that authority's key. */
  public static final String AUTHORITY_KEY = "authority.key";

  /** The file with the node's roles, if they have changed since the node enrolled. */
  private static final String ROLES = "roles";

  public NodeIdentity {
    records = List.copyOf(records);
  }

  /**
   * Loads the identity from an enrollment directory.
   *
   * @throws IllegalArgumentException if a file or the node's grant is missing
   */
  public static NodeIdentity load(Path enrollment) throws IOException {
    var root =
        RecordPublicKey.ofHex(
            BoundedFileReader.text(requireFile(enrollment, "root.pub"), SecretFile.MAX_KEY_BYTES)
                .strip());
    var keys = RecordKeyPair.fromPem(SecretFile.text(requireFile(enrollment, "record.key")));
    var records = RecordBundleFile.read(enrollment.resolve("records"));
    var decoded = SignedRecordFilters.decoded(records);
    var view = TrustedFabricView.of(decoded, root);
    var self = view.writerOf(keys.recordKey());
    var grant = view.nodeGrant(self);
    if (self == null || grant == null) {
      throw new IllegalArgumentException(
          enrollment
              + " contains no grant for this node's record key that is trusted"
              + " under root.pub (a grant is the signed record that admits a"
              + " node to the fabric); enroll the node again");
    }
    var roles = enrollment.resolve(ROLES);
    if (Files.exists(roles)) {
      grant = grant.withRoles(SecretFile.text(roles).lines().map(NodeRole::valueOf).toList());
    }
    return new NodeIdentity(
        self,
        grant,
        root,
        new RecordSigner(keys.privateKey(), keys.recordKey()),
        enrollment.resolve("ike.key"),
        records);
  }

  /** Replaces the roles of the grant that {@link #load} returns. Other nodes never see them. */
  public static void storeRoles(Path enrollment, Set<NodeRole> roles) throws IOException {
    AtomicFile.writeSecret(
        enrollment.resolve(ROLES), TextFormatting.join("\n", roles, NodeRole::name));
  }

  /** Reads the node's private IKE key. */
  public PrivateKey ikeKey() throws IOException {
    return IkeKeys.parsePrivateKey(SecretFile.text(ikeKeyFile));
  }

  private static Path requireFile(Path enrollment, String name) {
    var file = enrollment.resolve(name);
    if (!Files.isRegularFile(file)) {
      throw new IllegalArgumentException(file + " is missing; enroll the node again");
    }
    return file;
  }
}
