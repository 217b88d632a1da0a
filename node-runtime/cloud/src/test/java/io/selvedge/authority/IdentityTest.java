// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.disk.AtomicFile;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testing.TestPayloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a node takes its identity only from a grant signed by an authority that its root key
 * trusts.
 */
class IdentityTest {
  private static final SecureRandom RANDOM = new SecureRandom();

  @TempDir Path enrollment;
  private final RecordKeyPair root = RecordKeyPair.generate(RANDOM);
  private final RecordKeyPair authority = RecordKeyPair.generate(RANDOM);
  private final RecordKeyPair node = RecordKeyPair.generate(RANDOM);
  private final SignedRecord trust =
      new OfflineRootKey(signer(root), "beijing").trust(1, List.of(authority.recordKey()));

  @BeforeEach
  void enroll() throws IOException {
    Files.writeString(enrollment.resolve("root.pub"), root.recordKey().hex() + "\n");
    AtomicFile.writeSecret(enrollment.resolve("record.key"), node.toPem());
    RecordBundleFile.write(enrollment.resolve("records"), List.of(trust, grant(authority)));
  }

  @Test
  void loadsIdentityGrantedByTrustedAuthority() throws IOException {
    var identity = NodeIdentity.load(enrollment);

    assertThat(identity.subject()).isEqualTo(SmallFabric.subject(1));
    assertThat(identity.root()).isEqualTo(root.recordKey());
    assertThat(identity.grant().recordKey()).isEqualTo(node.recordKey());
    assertThat(identity.records()).contains(trust);
  }

  @Test
  void rejectsGrantSignedByUntrustedKey() throws IOException {
    RecordBundleFile.write(enrollment.resolve("records"), List.of(trust, grant(node)));
    assertThatThrownBy(() -> NodeIdentity.load(enrollment))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("enroll the node again");
  }

  @Test
  void suggestsEnrollingAgainWhenRootKeyIsMissing() throws IOException {
    Files.delete(enrollment.resolve("root.pub"));
    assertThatThrownBy(() -> NodeIdentity.load(enrollment))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("root.pub is missing; enroll the node again");
  }

  private SignedRecord grant(RecordKeyPair writer) {
    var subject = SmallFabric.subject(1);
    var template = new SmallFabric("127.71.0.0/16", 1).identity(1, enrollment).grant();
    var grant =
        TestPayloads.grant(
            template.name(),
            template.roles(),
            template.site(),
            template.zone(),
            template.region(),
            template.fabricAddress(),
            template.podCidrs(),
            template.publicAddresses(),
            template.communities(),
            template.backbone(),
            node.recordKey(),
            template.ikeKey());
    return signer(writer)
        .sign(subject, new ReplicationScope.OfNode(subject), new RecordVersion(1, 1), grant);
  }

  private static RecordSigner signer(RecordKeyPair keys) {
    return new RecordSigner(keys.privateKey(), keys.recordKey());
  }
}
