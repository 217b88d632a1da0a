// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The desired handling of a node's DNS queries while its own DNS server is not running, and the
 * node's role as the fallback server of other nodes.
 *
 * @param bridge the bridge of the node's pods; empty if the pods use another CNI plugin
 * @param addresses the addresses of the local server, whose queries are dropped instead of rejected
 * @param redirects the fallback servers for those addresses and for the ClusterIPs that the local
 *     server answers
 * @param listeners the addresses on which this node answers other nodes, at {@link #PORT}
 */
public record DnsFallbackPlan(
    String bridge, List<IpAddress> addresses, List<Redirect> redirects, List<IpAddress> listeners) {
  /** The UDP and TCP port of a fallback server. Queries to this port are never redirected. */
  public static final int PORT = 1054;

  /** The bit in the conntrack mark by which network policies recognize a redirected query. */
  public static final int CONNECTION_MARK = 0x40;

  /** The plan that changes no query. */
  public static final DnsFallbackPlan NONE =
      new DnsFallbackPlan("", List.of(), List.of(), List.of());

  /** The values of the setting {@code dns.fallback}. */
  public enum Mode {
    /** Queries are redirected to a connector, or from a cloud node to any server in the cloud. */
    CONNECTOR,
    /** Queries are redirected to a Community peer in the same site, or else to a connector. */
    SITE,
    /** Queries are dropped, so that clients retry them. */
    DROP,
    /** The kernel rejects queries. */
    OFF
  }

  /**
   * The fallback server for one DNS address.
   *
   * @param gateway this node's pod gateway address, the source address of the host's queries
   */
  public record Redirect(IpAddress address, IpAddress server, int port, IpAddress gateway) {}

  public DnsFallbackPlan {
    addresses = List.copyOf(addresses);
    redirects = List.copyOf(redirects);
    listeners = List.copyOf(listeners);
  }

  /** Computes the plan of a node whose pods reach its DNS server on the given path. */
  public static DnsFallbackPlan of(
      ServiceDnsSnapshot facts, Mode mode, NodeDnsServerAddresses path) {
    var own = facts.view().nodeGrant(facts.plan().self());
    if (own == null || mode == Mode.OFF) {
      return NONE;
    }
    boolean attachesPods = !facts.plan().cni().isEmpty();
    boolean serves = own.isEdge() ? mode == Mode.SITE : own.isConnector() || attachesPods;
    var listeners =
        serves
            ? gateways(facts, own).stream().filter(facts.plan()::hasAddress).toList()
            : List.<IpAddress>of();
    if (!attachesPods) {
      return new DnsFallbackPlan("", List.of(), List.of(), listeners);
    }
    var servers = mode == Mode.DROP ? List.<IpAddress>of() : servers(facts, own, mode);
    var redirects = new ArrayList<Redirect>();
    for (var address : ImmutableCopies.concat(path.servers(), path.clusterIps())) {
      var server = servers.stream().filter(address::hasFamilyOf).findFirst();
      var gateway = Cidr.gatewayFor(address, own.podCidrs());
      if (server.isPresent() && gateway.isPresent()) {
        int port = server.get().isWithin(own.podCidrs()) ? FabricDnsSettings.PORT : PORT;
        redirects.add(new Redirect(address, server.get(), port, gateway.get()));
      }
    }
    var bridge = facts.plan().cni().firstEntry().getValue().resource().bridge();
    return new DnsFallbackPlan(bridge, path.servers(), redirects, listeners);
  }

  /**
   * Returns the addresses of the reachable fallback servers, in order of preference. A cloud node
   * never uses an edge, which could forge answers. Its last choice is its own pod of CoreDNS.
   */
  private static List<IpAddress> servers(ServiceDnsSnapshot facts, NodeGrant own, Mode mode) {
    var sitePeers =
        mode == Mode.SITE
            ? facts.plan().peers().values().stream()
                .filter(peer -> isSitePeer(facts, own, peer))
                .map(PeerTunnelPlan::peer)
            : Stream.<RecordSubjectId>empty();
    var connectors = ConnectorRanker.forReaching(facts.plan().self(), facts.view()).stream();
    var otherPeers =
        own.isEdge() ? Stream.<RecordSubjectId>empty() : cloudPeers(facts.view(), facts.plan());
    var nodes =
        Stream.of(sitePeers, connectors, otherPeers)
            .flatMap(each -> each)
            .filter(node -> podPeer(facts, node) != null)
            .filter(node ->
                facts.links().getOrDefault(node, FlapDampedLinkState.STABLE).state()
                    != FlapDampedLinkState.State.DOWN)
            .flatMap(node -> Stream.ofNullable(facts.view().nodeGrant(node)))
            .flatMap(grant -> gateways(facts, grant).stream());
    var ownPods =
        NodeDnsServerAddresses.readyClusterDnsPods(facts)
            .filter(pod -> !own.isEdge() && pod.isWithin(own.podCidrs()));
    return Stream.concat(nodes, ownPods).toList();
  }

  /** Returns the peers of a node that are not edges. */
  public static Stream<RecordSubjectId> cloudPeers(TrustedFabricView view, NodeNetworkPlan plan) {
    return view.cloudGrants().keySet().stream().filter(plan.peers()::containsKey);
  }

  /**
   * Returns the fabric address of the node whose pod or host has the given address, or null if that
   * node may not use this node as its fallback server.
   */
  public static @Nullable IpAddress clientNode(ServiceDnsSnapshot facts, IpAddress source) {
    var own = facts.view().nodeGrant(facts.plan().self());
    var owner = facts.view().podCidrOwner(source.asCidr());
    var peer = owner == null ? null : podPeer(facts, owner);
    return own != null && peer != null && (!own.isEdge() || isSitePeer(facts, own, peer))
        ? peer.address()
        : null;
  }

  /** Returns the peer plan of a node, or null unless pods of both nodes may communicate. */
  private static @Nullable PeerTunnelPlan podPeer(ServiceDnsSnapshot facts, RecordSubjectId node) {
    var peer = facts.plan().peers().get(node);
    return peer == null || peer.pods().isEmpty() ? null : peer;
  }

  private static boolean isSitePeer(ServiceDnsSnapshot facts, NodeGrant own, PeerTunnelPlan peer) {
    var other = facts.view().nodeGrant(peer.peer());
    return peer.kind() == PeerTunnelPlan.PeeringReason.COMMUNITY
        && other != null
        && other.isEdge()
        && Objects.equals(own.site(), other.site());
  }

  /**
   * Returns the gateway address of a node's first pod CIDR in each IP family. With Calico, only a
   * single address belongs to the host. A pod may have any other, and must not receive queries.
   */
  public static List<IpAddress> gateways(ServiceDnsSnapshot facts, NodeGrant node) {
    var settings = facts.view().fabricSettings();
    boolean calico =
        !node.isEdge()
            && settings != null
            && settings.cloud().cni() == CloudPodNetworkSettings.Cni.CALICO;
    var cidrs =
        node.podCidrs().stream()
            .filter(cidr -> !calico || cidr.length() == cidr.base().bits())
            .toList();
    return Stream.of(false, true)
        .map(v6 -> cidrs.stream().filter(cidr -> cidr.isV6() == v6).findFirst())
        .flatMap(Optional::stream)
        .map(Cidr::gateway)
        .toList();
  }
}
