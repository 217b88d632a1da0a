// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.icmp.EchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.nft.FirewallDropExplainer;
import io.selvedge.driver.nft.NftHookCounters;
import io.selvedge.driver.nft.NftHookCounters.PacketSelector;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks that this host routes, forwards and masquerades traffic from pods to its LANs and to the
 * Internet.
 *
 * <p>The probe pod sends TCP and UDP packets, which are counted and discarded after the last
 * netfilter hook. The result therefore does not depend on the network outside the host. Only one
 * ping to each default gateway is really sent, to test the forwarding of replies, and only if it
 * was masqueraded. A gateway that does not reply is not a fault.
 */
final class EgressCheck implements HostCheck {

  private static final int TCP_PORT = 443;
  private static final int UDP_PORT = 123;
  private static final int MAX_TARGETS = 6;

  // Documentation addresses (RFC 5737, RFC 3849), which follow the default route.
  private static final IpAddress INTERNET_V4 = IpAddress.parse("203.0.113.77");
  private static final IpAddress INTERNET_V6 = IpAddress.parse("2001:db8:ffff::77");

  private static final Pattern DEFAULT_ROUTE =
      Pattern.compile("(?m)^default(?: via ([0-9a-f.:]+) )?");

  private static final Pattern LAN_ROUTE =
      Pattern.compile("(?m)^([0-9a-f.:]+/\\d+) dev (\\S+) proto kernel(?!.* linkdown)");

  /** Matches the devices of container networks, virtual machines and VPNs, which are not LANs. */
  private static final Pattern VIRTUAL_DEVICE =
      Pattern.compile(
          "(docker|br-|virbr|vboxnet|vmnet|lxc|lxd|incus|podman|nerdctl|cni|flannel|veth"
              + "|tailscale|wg|wt|zt|tun|tap|nebula|dummy|selvedge|ipsec).*");

  /** The time between two rounds of packets. */
  private static final int ROUND_MILLIS = 250;

  private static final int PING_TIMEOUT_MILLIS = 500;

  private final CommandRunner host;
  private final CommandRunner pod;
  private final LongSupplier firewall;
  private final LongSupplier network;

  /** The state for which the packets last passed, so that unrelated route changes send none. */
  private @Nullable Object lastPassed;

  /**
   * An address outside the fabric, and the probe pod's address of the same family.
   *
   * @param gateway the router through which the address is reached, or null if there is none
   */
  private record Target(String name, Cidr pods, IpAddress address, @Nullable IpAddress gateway) {

    Flow outbound() {
      return new Flow(Objects.requireNonNull(pods.probeAddress()), address);
    }

    PacketSelector selector(String protocol, int port) {
      return new PacketSelector(outbound().from().asCidr(), address.asCidr(), protocol, port, true);
    }

    PacketSelector replies(IpAddress from) {
      var icmp = from.isV6() ? "ipv6-icmp" : "icmp";
      return new PacketSelector(from.asCidr(), outbound().from().asCidr(), icmp, 0, false);
    }
  }

  EgressCheck(CommandRunner host, CommandRunner pod, LongSupplier firewall, LongSupplier network) {
    this.host = host;
    this.pod = pod;
    this.firewall = firewall;
    this.network = network;
  }

  @Override
  public Object inputs(Plan plan) {
    return List.of(firewall.getAsLong(), network.getAsLong(), plan.cni().keySet());
  }

  @Override
  public boolean mayBeIntended() {
    return true;
  }

  @Override
  public @Nullable Problem run(Plan plan) throws IOException {
    var probe = plan.first(IpResource.ProbeNetns.class);
    var rules = plan.first(FilterResource.FixedRules.class);
    return probe == null || rules == null ? null : run(probe, rules.protectedCidrs());
  }

  /** Checks all destinations, except those in the fabric's own prefixes. */
  @Nullable Problem run(IpResource.ProbeNetns probe, Set<Cidr> fabric) throws IOException {
    long revision = firewall.getAsLong();
    var targets = targets(probe, fabric);
    var queries = new ArrayList<String>();
    for (var target : targets) {
      queries.add("ip route get " + target.address());
      queries.add(target.outbound().routeGet(probe.bridge()));
    }
    var routes = RouteLookupResult.of(host, queries).iterator();
    var devices = new LinkedHashMap<Target, String>();
    for (var target : targets) {
      var ofHost = routes.next().device();
      var ofPod = routes.next();
      if (ofHost == null || ofHost.equals("lo")) {
        continue; // The host itself cannot send there, as on a disconnected site.
      }
      if (ofPod.device() == null) {
        return Problem.error(
            "this host can reach %s, but does not route the packets of pods there"
                .formatted(target.name()),
            "run 'ip rule' and '%s' to find the routing rule, and remove it"
                .formatted(ofPod.command()));
      }
      devices.put(target, ofPod.device());
    }
    var fault = findReplyRouteFault(devices);
    var state = List.of(revision, devices, MonotonicClock.nowMillis() / IDLE_INTERVAL_MILLIS);
    if (fault == null && !devices.isEmpty() && !state.equals(lastPassed)) {
      fault = findFirewallFault(devices.keySet());
    }
    lastPassed = fault == null ? state : null;
    return fault;
  }

  private List<Target> targets(IpResource.ProbeNetns probe, Set<Cidr> fabric) throws IOException {
    var families = new TreeMap<Boolean, Cidr>();
    probe.podCidrs().forEach(cidr -> families.putIfAbsent(cidr.isV6(), cidr));
    var targets = new ArrayList<Target>();
    for (var pods : families.values()) {
      var routes = host.run("", "ip", pods.isV6() ? "-6" : "-4", "route", "show");
      var defaultRoute = DEFAULT_ROUTE.matcher(routes);
      if (defaultRoute.find()) {
        var gateway = Optional.ofNullable(defaultRoute.group(1)).map(IpAddress::parse);
        targets.add(
            new Target(
                "the Internet",
                pods,
                pods.isV6() ? INTERNET_V6 : INTERNET_V4,
                gateway.filter(IpAddress::isRoutable).orElse(null)));
      }
      for (var lan = LAN_ROUTE.matcher(routes); lan.find(); ) {
        var cidr = Cidr.parse(lan.group(1));
        var address = cidr.probeAddress();
        if (address != null
            && address.isRoutable()
            && !VIRTUAL_DEVICE.matcher(lan.group(2)).matches()) {
          // The neighbouring address is used if the first one is the host's own.
          boolean own = routes.contains(" src " + address + " ");
          targets.add(
              new Target(
                  "the LAN " + cidr,
                  pods,
                  own ? cidr.address(cidr.index(address) - 1) : address,
                  null));
        }
      }
    }
    return targets.stream()
        .filter(each -> !each.address().isWithin(fabric))
        .limit(MAX_TARGETS)
        .toList();
  }

  /** Checks that the kernel would forward replies that arrive on each target's device. */
  private @Nullable Problem findReplyRouteFault(Map<Target, String> devices) throws IOException {
    var queries = new ArrayList<String>();
    devices.forEach((target, device) -> queries.add(target.outbound().reversed().routeGet(device)));
    var routes = RouteLookupResult.of(host, queries).iterator();
    for (var each : devices.entrySet()) {
      var route = routes.next();
      if (route.device() == null) {
        var sysctl = "net/ipv4/conf/" + each.getValue() + "/";
        var fix =
            isZero(sysctl + "forwarding")
                ? "run: sysctl -w %sforwarding=1".formatted(sysctl)
                : !isZero(sysctl + "rp_filter")
                    ? "run: sysctl -w %srp_filter=0".formatted(sysctl)
                    : "run 'ip rule' and '%s' to find the cause".formatted(route.command());
        return Problem.error(
            "this host does not forward replies from %s on %s to pods"
                .formatted(each.getKey().name(), each.getValue()),
            fix);
      }
    }
    return null;
  }

  private boolean isZero(String sysctl) throws IOException {
    var output = host.attempt("sysctl", "-n", sysctl);
    return output.stdout().strip().equals("0");
  }

  private @Nullable Problem findFirewallFault(Set<Target> targets) throws IOException {
    var probes = new LinkedHashMap<PacketSelector, Target>();
    var pings = new ArrayList<PacketSelector>();
    for (var target : targets) {
      probes.put(target.selector("tcp", TCP_PORT), target);
      probes.put(target.selector("udp", UDP_PORT), target);
      if (target.gateway() != null) {
        var replies = target.replies(target.gateway());
        probes.put(replies, target);
        pings.add(new PacketSelector(replies.to(), replies.from(), replies.protocol(), 0, false));
      }
    }
    var selectors = List.copyOf(probes.keySet());
    try (var checkpoints =
        NftHookCounters.open(host, NftTableName.EGRESS_CHECK, selectors, pings)) {
      send(selectors, 1);
      var counts = checkpoints.read();
      for (var probe : probes.entrySet()) {
        var selector = probe.getKey();
        var target = probe.getValue();
        var count = Objects.requireNonNull(counts.get(selector));
        if (!selector.discard()) {
          if (count.forwarded() > 0 && count.unchanged() == 0) {
            return describeDrop("replies from the LAN and the Internet to pods", probe);
          }
        } else if (count.entered() == 0) {
          throw new IOException("the probe pod sent no packet to " + target.address());
        } else if (count.translated() == 0 && count.unchanged() == 0) {
          return describeDrop(
              "%s packets from pods to %s"
                  .formatted(selector.protocol().toUpperCase(Locale.ROOT), target.name()),
              probe);
        } else if (count.translated() == 0 && count.forwarded() > 0) {
          return Problem.error(
              "packets from pods to %s are not masqueraded, so no reply can return"
                  .formatted(target.name()),
              "find the rule that exempts %s from connection tracking or NAT with 'nft list ruleset', and remove it"
                  .formatted(target.pods()));
        }
      }
    }
    return null;
  }

  private Problem describeDrop(String packets, Map.Entry<PacketSelector, Target> probe)
      throws IOException {
    var selector = probe.getKey();
    var pods = probe.getValue().pods();
    var flow = new Flow(selector.from().base(), selector.to().base());
    if (!selector.discard()) {
      // A reply enters the host with the masqueraded address as its destination.
      var route = host.run("", "ip", "route", "get", flow.from().toString());
      flow = new Flow(flow.from(), IpAddress.parse(route.split(" src ", -1)[1].split(" ", -1)[0]));
    }
    var drop =
        new NftPacketTracer(host)
            .trace(List.of(flow), () -> send(List.of(selector), 4))
            .of(flow)
            .dropped();
    boolean traced = drop != null && !drop.table().equals(NftTableName.EGRESS_CHECK.fullName());
    var explained =
        new FirewallDropExplainer(host)
            .explain(packets, traced ? drop : null, pods, Cidr.of(pods.base(), 0), true);
    return explained != null
        ? explained
        : Problem.error(
            "%s are dropped on this host".formatted(packets),
            "check the forward chains in 'nft list ruleset', 'ip xfrm policy', and whether the"
                + " conntrack table is full");
  }

  private void send(List<PacketSelector> selectors, int rounds) {
    var ports = new ArrayList<PortChecker.Port>();
    var gateways = new ArrayList<IpAddress>();
    for (var each : selectors) {
      if (each.discard()) {
        boolean tcp = each.protocol().equals("tcp");
        ports.add(new PortChecker.Port(tcp, each.to().base(), each.port()));
      } else {
        gateways.add(each.from().base());
      }
    }
    try {
      for (int round = 0; round < rounds && !ports.isEmpty(); round++) {
        var _ = PortChecker.unanswered(pod, ports, ROUND_MILLIS);
      }
      for (var gateway : gateways) {
        var format = EchoRequestFormat.of(null, 0);
        new SocketPinger(pod)
            .send(
                new IcmpPinger.PingSeries(
                    format, List.of(gateway), rounds, ROUND_MILLIS, PING_TIMEOUT_MILLIS));
      }
    } catch (IOException unsent) {
      // The counters then show that no packet was sent.
    }
  }
}
