// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Conntrack;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.nft.NftElement;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceFrontend.Backend;
import io.selvedge.plan.service.ServiceFrontend.Kind;
import io.selvedge.plan.service.ServiceFrontend.MatchKey;
import io.selvedge.plan.service.ServiceFrontend.Protocol;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds kernel state that refers to removed Service backends: session affinity entries, and UDP
 * conntrack entries, which would otherwise send traffic to a removed backend for as long as the
 * client continues to send.
 */
final class StaleConntrackEntryFinder {
  private final ServiceProxyNodeConfig baseConfig;
  private final Map<MatchKey, Set<Backend>> flows = new HashMap<>();
  private final Map<MatchKey, Set<Backend>> clients = new HashMap<>();
  private final Set<MatchKey> otherProxies = new HashSet<>();
  private boolean fullSync;

  StaleConntrackEntryFinder(ServiceProxyNodeConfig baseConfig) {
    this.baseConfig = baseConfig;
  }

  /**
   * Returns the cleanup of conntrack and session affinity entries that an incremental Service
   * change requires. It covers only frontends that lost a backend, and newly added UDP frontends.
   */
  static StaleConntrackEntryFinder between(
      ServiceProxyNodeConfig baseConfig,
      List<ServiceFrontend> before,
      List<ServiceFrontend> after) {
    var previous = new StaleConntrackEntryFinder(baseConfig);
    var current = new StaleConntrackEntryFinder(baseConfig);
    before.forEach(previous::addFrontend);
    after.forEach(current::addFrontend);
    retainChanged(previous.flows, current.flows);
    retainChanged(previous.clients, current.clients);
    current.clients.keySet().retainAll(previous.clients.keySet());
    return current;
  }

  private static void retainChanged(
      Map<MatchKey, Set<Backend>> previous, Map<MatchKey, Set<Backend>> current) {
    previous.forEach((entry, backends) -> {
      if (current.computeIfAbsent(entry, _ -> Set.of()).containsAll(backends)) {
        current.remove(entry);
      }
    });
  }

  /**
   * Extends the cleanup to conntrack and session affinity entries that belong to no current Service
   * frontend. Used for a full synchronization, when the previous frontends are unknown.
   */
  StaleConntrackEntryFinder includeUnknown() {
    fullSync = true;
    return this;
  }

  void addFrontend(ServiceFrontend frontend) {
    var entry = frontend.entry();
    if (entry.kind() == Kind.OTHER_PROXY) {
      otherProxies.add(
          new MatchKey(Kind.CLUSTER_IP, entry.address(), entry.protocol(), entry.port()));
    } else if (entry.kind() != Kind.HOST_PORT) {
      var kind =
          entry.kind() == Kind.CLUSTER_IP
              ? Kind.CLUSTER_IP
              : entry.kind().isExternalAddress() ? Kind.EXTERNAL : Kind.NODE_PORT;
      var key = new MatchKey(kind, entry.address(), entry.protocol(), entry.port());
      if (entry.protocol() == Protocol.UDP) {
        var validBackends = flows.computeIfAbsent(key, _ -> new HashSet<>());
        validBackends.addAll(frontend.backends());
        validBackends.addAll(frontend.lingering());
      }
      if (frontend.affinitySeconds() > 0) {
        clients.computeIfAbsent(key, _ -> new HashSet<>()).addAll(frontend.backends());
      }
    }
  }

  /**
   * Registers a NodePort that a previous process served, so that its remaining UDP flows are
   * deleted.
   */
  void addPreviousNodePort(NftServiceElement nodePort) {
    var key = ByteBuffer.wrap(nodePort.element().key().toArray());
    if (key.get(0) == Protocol.UDP.number()) {
      baseConfig.gateways().stream()
          .filter(gateway -> gateway.isV6() == nodePort.v6())
          .forEach(gateway ->
              flows.putIfAbsent(
                  new MatchKey(Kind.NODE_PORT, gateway, Protocol.UDP, key.getChar(4)), Set.of()));
    }
  }

  /**
   * Registers an external address that a previous process served, so that its remaining UDP flows
   * are deleted.
   */
  void addPreviousExternalAddress(NftServiceElement flag) {
    var key = ByteBuffer.wrap(flag.element().key().toArray());
    var bytes = new byte[flag.v6() ? 16 : 4];
    key.get(bytes);
    if (key.get(bytes.length) == Protocol.UDP.number()) {
      flows.putIfAbsent(
          new MatchKey(
              Kind.EXTERNAL, IpAddress.of(bytes), Protocol.UDP, key.getChar(bytes.length + 4)),
          Set.of());
    }
  }

  /** Returns the session affinity elements that point to removed backends. */
  Set<NftServiceElement> clients(Nftables nftables) throws IOException {
    var stale = new HashSet<NftServiceElement>();
    for (boolean v6 : fullSync || !clients.isEmpty() ? List.of(false, true) : List.<Boolean>of()) {
      var ports = byKey(nftables, NftServiceSet.CLIENT_PORTS, v6);
      var frontends = byKey(nftables, NftServiceSet.CLIENT_FRONTENDS, v6);
      byKey(nftables, NftServiceSet.CLIENTS, v6)
          .forEach((key, client) -> {
            var port = ports.get(key);
            var frontend = frontends.get(key);
            if (port != null
                && frontend != null
                && isStale(
                    frontend.element(),
                    new Backend(
                        new IpAddress(client.element().value()),
                        ByteBuffer.wrap(port.element().value().toArray()).getChar()))) {
              stale.addAll(List.of(client, port, frontend));
            }
          });
    }
    return stale;
  }

  private static Map<Bytes, NftServiceElement> byKey(
      Nftables nftables, NftServiceSet set, boolean v6) throws IOException {
    var all = new HashMap<Bytes, NftServiceElement>();
    NftServiceElement.read(nftables, set, v6).forEach(each -> all.put(each.element().key(), each));
    return all;
  }

  private boolean isStale(NftElement frontendEntry, Backend backend) {
    var key = ByteBuffer.wrap(frontendEntry.key().toArray());
    var validBackends =
        clients.get(
            entry(
                new IpAddress(frontendEntry.value()),
                Byte.toUnsignedInt(key.get(8)),
                key.getChar(12)));
    return validBackends == null ? fullSync : !validBackends.contains(backend);
  }

  /**
   * Deletes stale UDP conntrack entries, so that the next packet of each flow selects another
   * backend or is rejected. Returns the number of stale entries.
   */
  int deleteUdpFlows(Netlink netlink, CommandRunner commands) throws IOException {
    if (!fullSync && flows.isEmpty()) {
      return 0;
    }
    boolean nodePorts = flows.keySet().stream().anyMatch(entry -> entry.kind() == Kind.NODE_PORT);
    var local = nodePorts ? localAddresses(commands) : Set.<IpAddress>of();
    return Conntrack.delete(
        netlink,
        (original, reply) ->
            original.protocol() == Protocol.UDP.number() && isStale(original, reply, local));
  }

  private boolean isStale(Conntrack.Tuple original, Conntrack.Tuple reply, Set<IpAddress> local) {
    var to = IpAddress.of(original.destination());
    var entry = entry(to, Protocol.UDP.number(), original.destinationPort());
    if (entry == null || (entry.kind() == Kind.NODE_PORT && !local.contains(to))) {
      return false;
    }
    var backend = new Backend(IpAddress.of(reply.source()), reply.sourcePort());
    if (entry.port() == FabricDnsSettings.PORT
        && (!backend.address().isRoutable() || backend.port() == DnsFallbackPlan.PORT)) {
      // The DNS rules, not a Service, sent this query to the local or the fallback server.
      return false;
    }
    var validBackends = flows.get(entry);
    return validBackends == null
        ? fullSync && entry.kind() == Kind.CLUSTER_IP && !otherProxies.contains(entry)
        : !validBackends.contains(backend);
  }

  private @Nullable MatchKey entry(IpAddress to, int number, int port) {
    var protocol =
        Stream.of(Protocol.values())
            .filter(each -> each.number() == number)
            .findFirst()
            .orElse(null);
    var gateway = Cidr.gatewayFor(to, baseConfig.pods()).orElse(null);
    if (protocol == null || gateway == null) {
      return null;
    }
    if (to.isWithin(baseConfig.ranges())) {
      return new MatchKey(Kind.CLUSTER_IP, to, protocol, port);
    }
    var external = new MatchKey(Kind.EXTERNAL, to, protocol, port);
    return flows.containsKey(external) || clients.containsKey(external)
        ? external
        : new MatchKey(Kind.NODE_PORT, gateway, protocol, port);
  }

  private static Set<IpAddress> localAddresses(CommandRunner commands) throws IOException {
    return Pattern.compile(" inet6? ([0-9a-f.:]+)")
        .matcher(commands.run("", "ip", "-o", "address", "show", "scope", "global"))
        .results()
        .map(found -> IpAddress.parse(found.group(1)))
        .collect(Collectors.toSet());
  }
}
