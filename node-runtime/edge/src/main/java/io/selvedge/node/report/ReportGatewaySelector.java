// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the gateway to which a node sends its reports, and stays with that gateway as long as it
 * responds. A gateway is a node that runs the authority, and it reports to itself. If none of its
 * connectors runs the authority, a reachable connector relays the reports to a gateway. Not
 * thread-safe.
 */
final class ReportGatewaySelector {
  /** The number of consecutive timeouts after which the next gateway is tried. */
  private static final int MAX_TIMEOUTS = 3;

  private final RecordSubjectId self;
  private SortedSet<RecordSubjectId> reachable = new TreeSet<>();
  private int index;
  private int timeouts;

  ReportGatewaySelector(RecordSubjectId self) {
    this.self = self;
  }

  void reachable(SortedSet<RecordSubjectId> peers) {
    reachable = peers;
  }

  /** Returns the fabric address of the selected gateway, or null if none is reachable. */
  @Nullable IpAddress choose(TrustedFabricView view, int timeouts) {
    var own = view.nodeGrant(self);
    if (own != null && acceptsReports(own)) {
      return own.fabricAddress();
    }
    if (timeouts > this.timeouts && timeouts % MAX_TIMEOUTS == 0) {
      index++;
    }
    this.timeouts = timeouts;
    var addresses =
        reachable.stream()
            .map(view::grant)
            .filter(grant -> grant != null && acceptsReports(grant.payload()))
            .map(grant -> grant.payload().fabricAddress())
            .toList();
    if (addresses.isEmpty()) {
      addresses = relayedGateways(view);
    }
    return addresses.isEmpty() ? null : addresses.get(Math.floorMod(index, addresses.size()));
  }

  /** Returns all gateways, provided that a connector is reachable. */
  private List<IpAddress> relayedGateways(TrustedFabricView view) {
    if (reachable.stream()
        .map(view::grant)
        .noneMatch(grant -> grant != null && grant.payload().isConnector())) {
      return List.of();
    }
    return view.cloudGrants().values().stream()
        .map(TrustedFabricView.TrustedPayload::payload)
        .filter(grant -> acceptsReports(grant))
        .map(Payload.NodeGrant::fabricAddress)
        .toList();
  }

  static boolean acceptsReports(Payload.NodeGrant node) {
    return node.hasAuthority();
  }

  /**
   * Returns whether the view contains a node that accepts reports and has the given fabric address
   * and record key.
   */
  static boolean isGateway(TrustedFabricView view, IpAddress address, RecordPublicKey key) {
    var node = view.nodeAt(address);
    var grant = view.nodeGrant(node);
    return grant != null && acceptsReports(grant) && grant.recordKey().equals(key);
  }
}
