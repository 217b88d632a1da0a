// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static io.selvedge.plan.Fabrics.fabricAddress;
import static io.selvedge.plan.Fabrics.ikeKey;
import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.Fabrics;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests which certificates a cloud node (0) and an edge (1) accept for node 2. */
class ViewTlsPeerTest {
  private final List<DecodedRecord> records =
      new ArrayList<>(Fabrics.of(List.of(edge(1), edge(2)), Map.of()));
  private final TrustedFabricView before = Fabrics.view(records);
  private final NodeGrant cloud = grant(0);
  private final NodeGrant edge = grant(1);

  @Test
  void acceptsOnlyGrantedKeyAtAddress() {
    for (var self : List.of(cloud, edge)) {
      assertThat(before.acceptsTlsPeer(self, fabricAddress(2), ikeKey(2))).isTrue();
      assertThat(before.acceptsTlsPeer(self, fabricAddress(2), ikeKey(1))).isFalse();
      assertThat(before.acceptsTlsPeer(self, fabricAddress(2), ikeKey(9))).isFalse();
    }
  }

  @Test
  void onlyEdgeAcceptsNodeWithoutGrant() {
    var view = withoutGrant();
    assertThat(view.acceptsTlsPeer(edge, fabricAddress(2), ikeKey(2))).isTrue();
    assertThat(view.rejectedSince(before, edge)).isEmpty();
    assertThat(view.acceptsTlsPeer(cloud, fabricAddress(2), ikeKey(2))).isFalse();
    assertThat(view.rejectedSince(before, cloud)).containsExactly(fabricAddress(2));
  }

  @Test
  void edgeWithoutGrantRejectsRevokedKeyButNotReplacement() {
    revoke(Fabrics.AUTHORITY);
    var view = withoutGrant();
    assertThat(view.acceptsTlsPeer(edge, fabricAddress(2), ikeKey(2))).isFalse();
    assertThat(view.acceptsTlsPeer(edge, fabricAddress(2), ikeKey(9))).isTrue();
  }

  @Test
  void reportsRevokedNodeOnceAfterIncrementalUpdate() {
    revoke(Fabrics.AUTHORITY);
    var fabric = new ReplicationScope.Fabric();
    var view = before.update(Map.of(fabric, Fabrics.view(records).stored(fabric)));
    for (var self : List.of(cloud, edge)) {
      assertThat(view.rejectedSince(before, self)).containsExactly(fabricAddress(2));
      assertThat(view.rejectedSince(view, self)).isEmpty();
    }
  }

  @Test
  void ignoresRevocationByNode() {
    revoke(Fabrics.key(1));
    assertThat(Fabrics.view(records).acceptsTlsPeer(edge, fabricAddress(2), ikeKey(2))).isTrue();
  }

  private void revoke(RecordPublicKey writer) {
    var owner = new Revocation.RevokedKeyOwner(subject(2), "node2", fabricAddress(2), ikeKey(2));
    records.add(
        Fabrics.decoded(
            subject(2),
            writer,
            new ReplicationScope.Fabric(),
            Revocation.ofNode(Fabrics.key(2), owner),
            9_999));
  }

  private TrustedFabricView withoutGrant() {
    records.removeIf(
        record -> record.header().scope().equals(new ReplicationScope.OfNode(subject(2))));
    return Fabrics.view(records);
  }

  private NodeGrant grant(int node) {
    return Objects.requireNonNull(before.grant(subject(node))).payload();
  }

  private static Fabrics.NodeShape edge(int number) {
    return new Fabrics.NodeShape(number, "site", Fabrics.Attachment.ANNOTATED);
  }
}
