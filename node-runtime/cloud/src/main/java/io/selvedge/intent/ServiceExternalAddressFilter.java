// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Removes the external addresses and ports that would capture traffic which the cluster needs
 * (CVE-2020-8554), or that another Service already uses. A node's own address is allowed, except
 * for the ports of Selvedge, the kubelet and the API server.
 */
final class ServiceExternalAddressFilter {
  private static final int MAX_ADDRESSES = 256;

  /** The maximum number of combinations of an external address and a port in one Service. */
  private static final int MAX_FRONTENDS = 10_000;

  /** The maximum number of individually skipped ports. Beyond it, whole addresses are removed. */
  private static final int MAX_SKIPPED = 32;

  private static final int MAX_NOTES = 4;

  /** The maximum length of a note, which must fit into a text field of a record. */
  private static final int MAX_NOTE_LENGTH = 300;

  /** The ports for IKE, NAT traversal, the overlay, DNS, gossip, Akka and the kubelet. */
  private static final Set<Integer> NODE_PORTS =
      Set.of(
          500, 1053, 2551, 2552, 3478, 4500, 4501, 4502, 4511, 4512, 4513, 4514, 4515, 4516, 4517,
          4518, 4790, 7946, 7947, 7948, 7949, 7950, 7951, 10250);

  private static final IpAddress BROADCAST = IpAddress.parse("255.255.255.255");

  private final List<Cidr> overlay = new ArrayList<>();
  private final Set<IpAddress> nodeAddresses = new HashSet<>();

  /** The user of each address and port, by {@link ServiceExposure#key}. */
  private final Map<String, String> users = new HashMap<>();

  /**
   * Prepares the check.
   *
   * @param nodes the nodes, with all addresses that they report
   * @param connectors the public addresses of the connectors, by node name
   */
  ServiceExternalAddressFilter(
      OfFabric fabric,
      Collection<NodeIntent> nodes,
      Map<String, List<IpAddress>> connectors,
      Map<IpAddress, Integer> apiServers) {
    Stream.of(fabric.clusterCidrs(), fabric.serviceCidrs())
        .flatMap(List::stream)
        .forEach(cidr -> overlay.add(cidr.value()));
    Stream.ofNullable(fabric.fabricCidr()).forEach(cidr -> overlay.add(cidr.value()));
    for (var node : nodes) {
      nodeAddresses.addAll(node.cloudAccess().addresses());
      nodeAddresses.addAll(node.publicAddresses());
      // An edge's kubelet could name any address and port, and so disable that Service port.
      if (!node.roles().contains(NodeRole.EDGE)) {
        reserve(node.publicAddresses(), "UDP", node.publicPort());
      }
    }
    for (var connector : fabric.connectors()) {
      var addresses = connectors.getOrDefault(connector.node().value(), List.of());
      nodeAddresses.addAll(addresses);
      reserve(addresses, "UDP", connector.publicPort());
      reserve(addresses, "UDP", fabric.ports().udp());
      reserve(addresses, "TCP", fabric.ports().tcp());
    }
    // The connector also listens for TCP encapsulation at its private addresses.
    nodes.stream()
        .filter(node -> connectors.containsKey(node.name()))
        .forEach(node -> reserve(node.cloudAccess().addresses(), "TCP", fabric.ports().tcp()));
    apiServers.forEach(
        (address, port) -> users.put(ServiceExposure.key(address, "TCP", port), "the API server"));
  }

  private void reserve(Collection<IpAddress> addresses, String protocol, int port) {
    if (port != 0) {
      addresses.forEach(
          address -> users.put(ServiceExposure.key(address, protocol, port), "Selvedge's tunnels"));
    }
  }

  /** A part of a Service that is not served. */
  record UnservedAddressOrPort(String field, String problem, String fix) {}

  /**
   * Replaces each exposed Service with its checked version. If Services conflict, a load balancer
   * address wins over an external IP, because only a controller can set it. Otherwise the first
   * Service by name wins.
   *
   * @param onFinding receives the {@code namespace/name} of a Service and one of its findings
   */
  void apply(
      SortedMap<String, ServiceIntent> services,
      BiConsumer<String, UnservedAddressOrPort> onFinding) {
    var checks =
        services.values().stream()
            .filter(each -> each.spec().hasExposure() && !each.spec().options().otherProxy())
            .map(SingleServiceCheck::new)
            .toList();
    checks.forEach(SingleServiceCheck::checkLoadBalancerIps);
    for (var check : checks) {
      check.checkExternalIps();
      check.findings.forEach(finding -> onFinding.accept(check.spec.id(), finding));
      services.put(check.spec.id(), check.result());
    }
  }

  private final class SingleServiceCheck {
    private final ServiceIntent intent;
    private final ServiceSpec spec;
    private final SortedSet<IpAddress> served = new TreeSet<>();
    private final SortedSet<String> skipped = new TreeSet<>();
    private final List<UnservedAddressOrPort> findings = new ArrayList<>();

    SingleServiceCheck(ServiceIntent intent) {
      this.intent = intent;
      this.spec = intent.spec();
    }

    void checkLoadBalancerIps() {
      check("status.loadBalancer.ingress", spec.exposure().loadBalancerIps());
    }

    void checkExternalIps() {
      var addresses = new TreeSet<>(spec.exposure().externalIps());
      addresses.removeAll(spec.exposure().loadBalancerIps());
      check("spec.externalIPs", addresses);
    }

    private void check(String field, SortedSet<IpAddress> addresses) {
      int limit = Math.min(MAX_ADDRESSES, MAX_FRONTENDS / Math.max(1, spec.ports().size()));
      for (var address : addresses) {
        if (served.size() == limit) {
          findings.add(
              new UnservedAddressOrPort(
                  field,
                  ("the addresses from %s on are not served, because the limit"
                          + " for this Service is %d external addresses")
                      .formatted(address, limit),
                  "use fewer addresses or ports"));
          return;
        }
        var reason = unusable(address);
        if (reason == null) {
          checkPorts(field, address);
        } else if (findings.size() < MAX_SKIPPED) {
          findings.add(
              new UnservedAddressOrPort(
                  field, address + " is not served because " + reason, "choose another address"));
        }
      }
    }

    private @Nullable String unusable(IpAddress address) {
      if (!address.isRoutable() || address.equals(BROADCAST)) {
        return "it is a loopback, link-local, multicast or similar address";
      }
      if (address.isWithin(overlay)) {
        return "it is in a cluster, service or fabric CIDR";
      }
      return spec.clusterIps().stream().anyMatch(address::hasFamilyOf)
          ? null
          : "the Service has no cluster IP of that IP family";
    }

    private void checkPorts(String field, IpAddress address) {
      var free = new ArrayList<String>();
      var taken = new ArrayList<String>();
      String firstUser = null;
      for (var port : spec.ports()) {
        var key = ServiceExposure.key(address, port.protocol(), port.port());
        var user =
            nodeAddresses.contains(address) && NODE_PORTS.contains(port.port())
                ? "Selvedge or the kubelet on that node"
                : users.get(key);
        (user == null ? free : taken).add(key);
        firstUser = firstUser == null ? user : firstUser;
      }
      boolean usable = !free.isEmpty() && skipped.size() + taken.size() <= MAX_SKIPPED;
      if (usable) {
        served.add(address);
        skipped.addAll(taken);
        free.forEach(key -> users.put(key, "Service " + spec.id()));
      }
      if (firstUser != null && findings.size() < MAX_SKIPPED) {
        var others =
            !usable && spec.ports().size() > 1
                ? ", and neither is any other port at that address"
                : taken.size() > 1
                    ? ", and %d more ports conflict".formatted(taken.size() - 1)
                    : "";
        findings.add(
            new UnservedAddressOrPort(
                field,
                "%s is not served because it is used by %s%s"
                    .formatted(taken.getFirst(), firstUser, others),
                "choose another address or port"));
      }
    }

    ServiceIntent result() {
      var declared = spec.exposure();
      if (findings.isEmpty() && declared.proxyIps().size() <= MAX_SKIPPED) {
        return intent;
      }
      var checked =
          new ServiceExposure(
              servedOf(declared.externalIps()),
              servedOf(declared.loadBalancerIps()),
              new TreeSet<>(declared.proxyIps().stream().limit(MAX_SKIPPED).toList()),
              declared.sourceRanges(),
              declared.healthCheckNodePort(),
              skipped,
              findings.stream()
                  .limit(MAX_NOTES)
                  .map(each -> each.problem() + ": " + each.fix())
                  .map(note -> TextFormatting.truncate(note, MAX_NOTE_LENGTH))
                  .toList());
      return new ServiceIntent(spec.withExposure(checked), intent.podsByNode());
    }

    private SortedSet<IpAddress> servedOf(SortedSet<IpAddress> declared) {
      var addresses = new TreeSet<>(declared);
      addresses.retainAll(served);
      return addresses;
    }
  }
}
