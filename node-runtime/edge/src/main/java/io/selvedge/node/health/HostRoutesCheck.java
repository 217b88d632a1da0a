// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PeerTunnelPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that this host routes the traffic that tunnel probes do not cover: gossip, and that of
 * pods to other clusters, the LANs and the Internet. {@link FirewallProber} tests the routed flows.
 */
public final class HostRoutesCheck implements PeriodicHostCheck {
  /** The change that keeps ConnMan away from the interfaces of pods and tunnels. */
  public static final String CONNMAN_FIX =
      "set NetworkInterfaceBlacklist = veth,cni,selvedge,ipsec,tunl-selvedge in"
          + " /etc/connman/main.conf, and restart ConnMan";

  private static final int MAX_LANS = 6;
  private static final int MAX_FLOWS = 32;

  // Documentation addresses (RFC 5737, RFC 3849), which follow the default route.
  private static final IpAddress INTERNET_V4 = IpAddress.parse("203.0.113.77");
  private static final IpAddress INTERNET_V6 = IpAddress.parse("2001:db8:ffff::77");

  private static final Pattern DEFAULT_ROUTE =
      Pattern.compile("(?m)^default(?: via ([0-9a-f.:]+) )?");

  /** Matches the routes to LANs, but not to container networks, virtual machines and VPNs. */
  private static final Pattern LAN_ROUTE =
      Pattern.compile(
          "(?m)^([0-9a-f.:]+/\\d+) dev (?!docker|br-|virbr|vboxnet|vmnet|lxc|lxd|incus|podman"
              + "|nerdctl|cni|flannel|veth|tailscale|wg|wt|zt|tun|tap|nebula|dummy|selvedge|ipsec)"
              + "\\S+ proto kernel(?!.* linkdown)");

  private final CommandRunner host;
  private final NodeStatusRegistry status;
  private final Set<String> disabledChecks;
  private final LongSupplier hostChanges;
  private final BooleanSupplier isGossipMissing;
  private volatile List<TestFlow> routed = List.of();

  /**
   * A flow that represents a kind of traffic.
   *
   * @param destination the destination, in the words of a message
   * @param bridge the device of the probe pod, or null if the flow starts at this host
   * @param gateway the router through which the flow leaves the LAN, or null
   */
  record TestFlow(
      RequiredTraffic traffic,
      String destination,
      Flow flow,
      @Nullable String bridge,
      @Nullable IpAddress gateway) {}

  HostRoutesCheck(
      CommandRunner host,
      NodeStatusRegistry status,
      Set<String> disabledChecks,
      LongSupplier hostChanges,
      BooleanSupplier isGossipMissing) {
    this.host = host;
    this.status = status;
    this.disabledChecks = disabledChecks;
    this.hostChanges = hostChanges;
    this.isGossipMissing = isGossipMissing;
  }

  /** Returns the flows that the last run found correctly routed. */
  List<TestFlow> routed() {
    return routed;
  }

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return List.of(
        hostChanges.getAsLong(),
        isGossipMissing.getAsBoolean(),
        plan.cni().keySet(),
        plan.clusterPaths().clusters().keySet());
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    var flows = new ArrayList<>(gossipFlows(plan));
    var probe = plan.first(KernelIpResource.ProbeNetns.class);
    var rules = plan.first(PacketFilterResource.FixedRules.class);
    if (probe == null || rules == null) {
      plan.cloud().gateways().forEach(from -> flows.addAll(remoteFlows(plan, from, null)));
      return run(flows);
    }
    var diverted = findDefaultRouteToPods(probe.bridge());
    if (diverted != null) {
      return diverted;
    }
    for (var pods : probe.podCidrs()) {
      var from = Objects.requireNonNull(pods.probeAddress());
      if (Cidr.gatewayFor(from, probe.podCidrs()).equals(Optional.of(pods.gateway()))) {
        flows.addAll(remoteFlows(plan, from, probe.bridge()));
        flows.addAll(egressFlows(from, probe.bridge(), rules.protectedCidrs()));
      }
    }
    return run(flows);
  }

  /** Finds the work of a network manager that takes the interfaces of pods for uplinks. */
  @Nullable Problem findDefaultRouteToPods(String bridge) throws IOException {
    var queries = List.of("ip route get " + INTERNET_V4, "ip route get " + INTERNET_V6);
    for (var route : RouteLookupResult.of(host, queries)) {
      var device = route.device();
      if (device != null
          && (device.equals(bridge)
              || HostNetworkSettings.TUNNEL_DEVICES.contains(device)
              || host.attempt("ip", "-o", "link", "show", "dev", device)
                  .stdout()
                  .contains(" master " + bridge + " "))) {
        return Problem.error(
            "a network manager such as ConnMan has added a default route through %s, which is not an uplink"
                .formatted(device),
            CONNMAN_FIX + "; make any other manager ignore these interfaces");
      }
    }
    return null;
  }

  @Nullable Problem run(List<TestFlow> all) throws IOException {
    var flows =
        all.stream().filter(each -> !disabledChecks.contains(each.traffic().checkName())).toList();
    var queries = flows.stream().map(each -> each.flow().routeGet(each.bridge())).toList();
    var routes = RouteLookupResult.of(host, queries).iterator();
    var passed = new ArrayList<TestFlow>();
    var faults = new ArrayList<Problem>();
    for (var test : flows) {
      var route = routes.next();
      boolean egress = test.traffic() == RequiredTraffic.EGRESS;
      if (isExpected(test, route)) {
        var replyFault = egress ? findReplyFault(test, route.device()) : null;
        if (replyFault == null) {
          passed.add(test);
        } else {
          faults.add(replyFault);
        }
      } else if (shouldBeRouted(test, route)) {
        var cause =
            route.device() == null
                ? "a routing rule of this host rejects packets to " + test.destination()
                : "table %s routes packets to %s through %s"
                    .formatted(route.table(), test.destination(), route.device());
        var fix = "remove the routing rule that 'ip rule' and '%s' show".formatted(route.command());
        faults.add(
            Problem.error(cause, fix).withDetails(FirewallCheck.howToAccept(test.traffic())));
      }
    }
    if (!passed.equals(routed)) {
      routed = passed;
      status.notifyChange();
    }
    return faults.isEmpty() ? null : faults.getFirst();
  }

  private static boolean isExpected(TestFlow test, RouteLookupResult route) {
    var device = route.device();
    return device != null
        && !device.equals("lo")
        && switch (test.traffic()) {
          case GOSSIP -> HostNetworkSettings.TUNNEL_DEVICES.contains(device);
          case REMOTE_PODS ->
              route.table().equals("" + HostNetworkSettings.PATH_TABLE)
                  || route.table().equals("" + HostNetworkSettings.EDGE_TABLE);
          default -> true;
        };
  }

  /** Returns false if the destination is down, or the host itself cannot send there. */
  private boolean shouldBeRouted(TestFlow test, RouteLookupResult route) throws IOException {
    var to = test.flow().to();
    if (test.traffic() == RequiredTraffic.GOSSIP) {
      return route.device() != null || isGossipMissing.getAsBoolean();
    }
    var query = test.traffic() == RequiredTraffic.EGRESS ? "get " : "show table all match ";
    var command = "ip -o -%d route %s%s".formatted(to.isV6() ? 6 : 4, query, to);
    return host.attempt(command.split(" ", -1))
        .stdout()
        .lines()
        .anyMatch(line -> isExpected(test, RouteLookupResult.parse("", line)));
  }

  private @Nullable Problem findReplyFault(TestFlow test, @Nullable String device)
      throws IOException {
    var query = test.flow().reversed().routeGet(device);
    if (RouteLookupResult.of(host, List.of(query)).getFirst().device() != null) {
      return null;
    }
    var sysctl = "net/ipv4/conf/" + device + "/";
    var message =
        "this host does not forward replies from %s on %s to pods"
            .formatted(test.destination(), device);
    var setting =
        isZero(sysctl + "forwarding")
            ? "forwarding=1"
            : isZero(sysctl + "rp_filter") ? null : "rp_filter=0";
    return setting == null
        ? Problem.symptom(message).withDetails("see 'ip rule' and '%s'".formatted(query))
        : Problem.error(message, "run: sysctl -w " + TextFormatting.shellWord(sysctl + setting));
  }

  private boolean isZero(String sysctl) throws IOException {
    return host.attempt("sysctl", "-n", sysctl).stdout().strip().equals("0");
  }

  private List<TestFlow> gossipFlows(NodeNetworkPlan plan) {
    var own = plan.ownAddress();
    var paths = status.paths().peers();
    return own == null
        ? List.of()
        : plan.peers().values().stream()
            .filter(peer ->
                Stream.ofNullable(paths.get(peer.name()))
                    .anyMatch(path -> path.state() == PeerPath.State.UP))
            .sorted(Comparator.comparing(PeerTunnelPlan::kind))
            .limit(MAX_FLOWS)
            .map(peer -> new Flow(own, peer.address()))
            .map(flow -> new TestFlow(RequiredTraffic.GOSSIP, "fabric addresses", flow, null, null))
            .toList();
  }

  private static List<TestFlow> remoteFlows(
      NodeNetworkPlan plan, IpAddress from, @Nullable String bridge) {
    var prefixes =
        plan.clusterPaths().clusters().values().stream()
            .flatMap(each -> each.prefixes().stream())
            .toList();
    if (prefixes.isEmpty()) {
      return List.of();
    }
    var remotes = new TreeSet<>(plan.cloud().connectorsByRemotePrefix().keySet());
    for (var pair : plan.resources(PacketFilterResource.AllowedCidrPair.class)) {
      if (pair.source().contains(from) && pair.destination().overlapsAny(prefixes)) {
        remotes.add(pair.destination());
      }
    }
    // Where a LAN overlaps another cluster, Selvedge itself routes to the LAN and reports that.
    for (var lan : plan.resources(PacketFilterResource.OverlappingUnderlayPrefix.class)) {
      remotes.removeIf(each -> lan.cidr().contains(each.gateway()));
    }
    return remotes.stream()
        .filter(from::hasFamilyOf)
        .limit(MAX_FLOWS)
        .map(to ->
            new TestFlow(
                RequiredTraffic.REMOTE_PODS,
                to + " in another cluster",
                new Flow(from, to.gateway()),
                bridge,
                null))
        .toList();
  }

  /** Returns flows to the Internet and to each LAN, except within the fabric's own prefixes. */
  List<TestFlow> egressFlows(IpAddress from, String bridge, Set<Cidr> fabric) throws IOException {
    var flows = new ArrayList<TestFlow>();
    var routes = host.run("", "ip", from.isV6() ? "-6" : "-4", "route", "show");
    var defaultRoute = DEFAULT_ROUTE.matcher(routes);
    if (defaultRoute.find()) {
      var gateway =
          Optional.ofNullable(defaultRoute.group(1))
              .map(IpAddress::parse)
              .filter(IpAddress::isRoutable)
              .orElse(null);
      var flow = new Flow(from, from.isV6() ? INTERNET_V6 : INTERNET_V4);
      flows.add(new TestFlow(RequiredTraffic.EGRESS, "the Internet", flow, bridge, gateway));
    }
    for (var lan = LAN_ROUTE.matcher(routes); lan.find() && flows.size() < MAX_LANS; ) {
      var cidr = Cidr.parse(lan.group(1));
      var to = cidr.probeAddress();
      if (to != null && to.isRoutable()) {
        boolean isOwn = routes.contains(" src " + to + " ");
        var flow = new Flow(from, isOwn ? cidr.address(cidr.index(to) - 1) : to);
        flows.add(new TestFlow(RequiredTraffic.EGRESS, "the LAN " + cidr, flow, bridge, null));
      }
    }
    flows.removeIf(each -> each.flow().to().isWithin(fabric));
    return flows;
  }
}
