// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.CidrOverlapIndex.OwnedCidr;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.IpAddress;
import java.util.List;

/** Creates the error messages for manifest objects that conflict with each other. */
final class ManifestConflictErrors {
  private ManifestConflictErrors() {}

  static ManifestError declaredTwice(DeclaredManifestObject extra, DeclaredManifestObject first) {
    return extra instanceof OfFabric
        ? extra
            .location()
            .error(
                "duplicate Fabric; the first Fabric is at " + first.location().brief(),
                "declare exactly one Fabric")
        : extra
            .location()
            .error(
                "%s is already declared at %s".formatted(extra.title(), first.location().brief()),
                "remove or rename one of the two objects that have the same name");
  }

  static ManifestError noFabric(String source) {
    return new SourceLocation(source, 1, 1, "")
        .error(
            "no Fabric is declared",
            "add a manifest with apiVersion selvedge.io/v1alpha1 and kind Fabric");
  }

  static ManifestError sameUid(OfNode node, OfNode before) {
    return node.location()
        .error(
            "%s has the same uid as %s, declared at %s"
                .formatted(node.title(), before.title(), before.location().brief()),
            "remove metadata.uid from the copied manifest");
  }

  static ManifestError overlap(OwnedCidr claim, OwnedCidr other) {
    return claim
        .cidr()
        .location()
        .error(
            "%s overlaps %s of %s, declared at %s"
                .formatted(
                    claim.cidr().value(),
                    other.cidr().value(),
                    other.owner().title(),
                    other.owner().location().brief()),
            claim.owner() instanceof DeclaredManifestObject.OfMemberCluster
                ? "use ranges that do not overlap, or set %s to true"
                    .formatted(ClusterCidrTranslation.FIELD)
                : "use ranges that do not overlap");
  }

  static ManifestError podCidrExcluded(OfFabric fabric, OfNode node) {
    return fabric
        .location()
        .error(
            "this Fabric would leave %s, declared at %s, without a valid pod CIDR"
                .formatted(node.title(), node.location().brief()),
            "retain the clusterCIDRs and podPools that nodes use, or change those nodes first");
  }

  static ManifestError sameAddress(ValueWithLocation<IpAddress> address, OfService before) {
    return address
        .location()
        .error(
            "address %s is already used by %s, declared at %s"
                .formatted(address.value(), before.title(), before.location().brief()),
            "assign a unique address to each service");
  }

  /**
   * Returns one error for all services whose addresses are outside the Fabric's service CIDRs,
   * because they share one cause.
   */
  static ManifestError outsideServiceCidrs(FabricCidrCheck check, List<OfService> services) {
    var first = services.getFirst();
    var outside =
        first.spec().clusterIps().stream()
            .filter(address -> !check.isInServiceCidr(address))
            .toList();
    return check
        .fabric()
        .location()
        .error(
            "%d %s an address outside the service CIDRs of this Fabric, for example %s with %s"
                .formatted(
                    services.size(),
                    services.size() == 1 ? "service has" : "services have",
                    first.title(),
                    outside),
            "add the range of these addresses to spec.serviceCIDRs of the Fabric");
  }

  static ManifestError memberOfUnknownCluster(ValueWithLocation<String> member, String cluster) {
    return member
        .location()
        .error(
            "Community member %s is ignored, because there is no Cluster named %s"
                .formatted(member.value(), cluster),
            "correct the name, or add that Cluster; only the host of a cluster set can"
                + " list members of other clusters");
  }

  static ManifestError invalidRemoteMember(ValueWithLocation<String> member) {
    return member
        .location()
        .error(
            "Community member %s is ignored, because it has no valid node name"
                .formatted(member.value()),
            "use at most 253 lower-case letters, digits, '-' and '.'");
  }

  static ManifestError sharedCommunityNameTooLong(ValueWithLocation<String> member) {
    return member
        .location()
        .error(
            "Community member %s is ignored, because the Community's name is too long for other clusters"
                .formatted(member.value()),
            "use a name of at most %d characters".formatted(ClusterSetIntent.MAX_COMMUNITY_NAME));
  }

  static ManifestError edgeNamedConnector(ValueWithLocation<String> member) {
    return member
        .location()
        .error(
            "edge %s is not connected to other clusters, because for them its name means all cloud pods"
                .formatted(member.value()),
            "rename the edge");
  }

  static ManifestError cloudNodeInSharedCommunity(ValueWithLocation<String> member, String own) {
    return member
        .location()
        .error(
            "Community member %s is not connected to other clusters, because it is a cloud node"
                .formatted(member.value()),
            "write %s.connector, which means all cloud pods".formatted(own));
  }

  /** Returns the error for a member that is the name of a Node with dots in its name. */
  static ManifestError memberWithoutCluster(ValueWithLocation<String> member, String own) {
    return member
        .location()
        .error(
            "Community member %s is ignored, because it lacks the cluster name"
                .formatted(member.value()),
            "write it as %s.%s".formatted(own, member.value()));
  }

  static ManifestError connectorDeleted(ValueWithLocation<String> node) {
    return node.location()
        .error(
            ("Node %s was deleted, but its last valid version remains in"
                    + " use because it is listed as a connector")
                .formatted(node.value()),
            "also remove the node from spec.connectors of the Fabric");
  }

  static ManifestError unresolved(ValueWithLocation<String> host) {
    return host.location()
        .error(
            "host name %s does not resolve to an address that other nodes can reach"
                .formatted(host.value()),
            "correct the host name, or check the DNS resolver of this host");
  }

  static ManifestError noPublicAddress(ValueWithLocation<String> connector) {
    return connector
        .location()
        .warning(
            ("connector %s has no publicAddresses, so the other nodes of this cluster"
                    + " cannot open tunnels to it")
                .formatted(connector.value()),
            "add an address at which they reach it, which may be a private address"
                + " (Helm: cluster.connectorPublicAddresses)");
  }

  static ManifestError overlapsFabricCidr(ValueWithLocation<Cidr> range, Cidr own) {
    return range
        .location()
        .error(
            ("%s overlaps the fabric CIDR %s, which contains the nodes' fabric"
                    + " addresses (used for control traffic inside the tunnels)")
                .formatted(range.value(), own),
            "choose a different range of IP addresses");
  }
}
