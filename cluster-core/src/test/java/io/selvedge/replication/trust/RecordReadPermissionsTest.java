// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static io.selvedge.replication.gossip.TestRecords.FIRST;
import static io.selvedge.replication.gossip.TestRecords.granted;
import static io.selvedge.replication.gossip.TestRecords.node;
import static io.selvedge.replication.gossip.TestRecords.scope;
import static io.selvedge.replication.gossip.TestRecords.writtenBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.node.LanAnnouncementRecipients;
import io.selvedge.testing.TestPayloads;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests which scopes a node's grant allows it to read. Scopes are a security boundary. */
class RecordReadPermissionsTest {
  private static final ReplicationScope LINE = new ReplicationScope.OfCommunity("line");

  /**
   * A view with the connector, edges 1 and 2 at one site, and edge 16, which is at another site and
   * in no Community.
   */
  private final TrustedFabricView view =
      TestRecords.view(
          TestRecords.trusted(FIRST),
          writtenBy(
              FIRST,
              new RecordSubjectId("beijing", "fabric"),
              TestRecords.FABRIC,
              TestRecords.settings("beijing")),
          granted(FIRST, 0),
          granted(FIRST, 1),
          granted(FIRST, 2),
          granted(FIRST, 16, withoutCommunity(16)),
          writtenBy(
              FIRST, new RecordSubjectId("beijing", "line"), LINE, TestRecords.line(1, 2, 7)));

  @Test
  void coversAllSubscribedScopes() {
    for (int node : List.of(0, 1, 2, 16)) {
      var acl = view.scopeAcl(node(node));
      var subscriptions = view.subscriptions(node(node));
      assertThat(acl.all()).isEqualTo(subscriptions.all());
      assertThat(subscriptions.scopes()).allMatch(acl::covers);
    }
  }

  @Test
  void excludesScopesOfUnrelatedNodes() {
    var acl = view.scopeAcl(node(16));
    assertThat(acl.covers(TestRecords.FABRIC)).isTrue();
    assertThat(List.of(LINE, new ReplicationScope.Site("plant"), scope(1), scope(7)))
        .noneMatch(acl::covers);
    assertThat(view.scopeAcl(node(1)).covers(scope(16))).isFalse();
    assertThat(view.scopeAcl(node(9)).covers(TestRecords.FABRIC))
        .as("the node has no grant")
        .isFalse();
  }

  @Test
  void lanAudienceIsUnrevokedCommunityPeersAtSameSite() {
    var siteView =
        TestRecords.view(
            TestRecords.trusted(FIRST),
            granted(FIRST, 0),
            granted(FIRST, 1),
            granted(FIRST, 2),
            granted(FIRST, 3),
            granted(FIRST, 4, withoutCommunity(4)),
            granted(FIRST, 16),
            TestRecords.revoked(FIRST, TestRecords.key(3)));

    assertThat(LanAnnouncementRecipients.of(node(1), siteView))
        .containsExactly(TestRecords.grant(2).ikeKey());
  }

  private static NodeGrant withoutCommunity(int node) {
    var template = TestRecords.grant(node);
    return TestPayloads.grant(
        template.name(),
        template.roles(),
        template.site(),
        "",
        "",
        template.fabricAddress(),
        template.podCidrs(),
        List.of(),
        new TreeSet<>(),
        new TreeSet<>(),
        template.recordKey(),
        template.ikeKey());
  }
}
