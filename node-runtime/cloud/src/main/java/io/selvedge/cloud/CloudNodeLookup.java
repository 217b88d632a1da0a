// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.pki.IkeKeys;
import io.selvedge.replication.trust.TrustedFabricView;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Looks up the fabric's cloud nodes in the grants (signed membership records) that this node
 * currently trusts. Thread-safe.
 */
record CloudNodeLookup(Supplier<TrustedFabricView> currentView) {
  SortedSet<String> names() {
    return all().map(NodeGrant::name).collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns whether the certificate's key belongs to a current cloud node. Checking the certificate
   * alone is not enough, because it remains valid after its node has been removed.
   */
  boolean isCloudNode(X509Certificate certificate) {
    var key = IkeKeys.ikeKey(certificate.getPublicKey());
    return all().anyMatch(grant -> grant.ikeKey().equals(key));
  }

  /** Returns the host addresses of each cloud node, by fabric address. */
  Map<IpAddress, List<IpAddress>> hostAddresses() {
    return all().collect(Collectors.toMap(NodeGrant::fabricAddress, this::addresses));
  }

  private List<IpAddress> addresses(NodeGrant grant) {
    var view = currentView.get();
    var node = view.nodeAt(grant.fabricAddress());
    var endpoint = node == null ? null : view.endpoint(node);
    return endpoint == null ? grant.publicAddresses() : endpoint.payload().addresses();
  }

  private Stream<NodeGrant> all() {
    return currentView.get().nodeGrants().filter(grant -> grant.roles().contains(NodeRole.CLOUD));
  }
}
