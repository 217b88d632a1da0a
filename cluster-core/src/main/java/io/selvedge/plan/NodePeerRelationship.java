// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Payload.Community;
import io.selvedge.plan.PeerTunnelPlan.PeeringReason;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The relationship that makes two nodes peers.
 *
 * @param community the alphabetically first Community that both nodes are members of; null for
 *     other kinds of peering
 */
record NodePeerRelationship(PeeringReason kind, @Nullable TrustedPayload<Community> community) {
  static final NodePeerRelationship CONNECTOR =
      new NodePeerRelationship(PeeringReason.CONNECTOR, null);
  static final NodePeerRelationship BACKBONE =
      new NodePeerRelationship(PeeringReason.BACKBONE, null);

  static NodePeerRelationship of(TrustedPayload<Community> community) {
    return new NodePeerRelationship(PeeringReason.COMMUNITY, community);
  }

  String rule() {
    if (community != null) {
      return "community " + community.payload().name();
    }
    return kind == PeeringReason.CONNECTOR
        ? "every node peers with connectors"
        : "control backbone";
  }

  /** Returns the records that establish this peering, apart from the grants of the two nodes. */
  List<String> records() {
    return community == null ? List.of() : List.of(community.record());
  }
}
