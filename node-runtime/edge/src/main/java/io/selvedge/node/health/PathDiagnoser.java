// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.icmp.IcmpEchoRequestFormat;
import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.NftPacketTracer.FlowResult;
import io.selvedge.driver.nft.NftPacketTracer.Results;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.node.paths.IkeProber;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses why peers are unreachable by finding the first point on each path that stops packets.
 * Handles several peers at once and blocks for up to three seconds while it sends and traces test
 * packets.
 */
final class PathDiagnoser {

  /** Matches the line number of each failed command in the error output of {@code ip -batch}. */
  private static final Pattern FAILED_COMMAND = Pattern.compile("Command failed -:(\\d+)");

  static final String RELAYED = "the planned direct path is not established";

  static final String ALLOW_END_TO_END =
      "allow UDP port %d on the interfaces ipsec* in the firewalls of both hosts"
          .formatted(HostNetworkSettings.END_TO_END_PORT);

  private final CommandRunner host;
  private final NftPacketTracer trace;
  private final FirewallDropLog drops;
  private final AtomicBoolean firewallChanged = new AtomicBoolean();
  private final Map<String, List<BlockedTraffic>> blockedByPeer = new ConcurrentSkipListMap<>();
  private final Function<Consumer<IkeEndpoint>, IkeProber> ikeProbers;

  /** Sends test packets, and blocks until they have been sent or have timed out. */
  @FunctionalInterface
  private interface TestPacketSender {
    void send() throws IOException;
  }

  /**
   * The evidence collected for all peers in one diagnosis: packet traces, tunnel devices, and the
   * state of the peers' IKE endpoints.
   */
  private record Evidence(
      Results trails,
      Set<String> tunnels,
      Set<IpAddress> ikeAddresses,
      Set<IpAddress> unroutable,
      Set<IkeEndpoint> responding) {}

  /**
   * An unreachable peer, with the details that its fault message needs.
   *
   * @param ikeAddresses the addresses of the IKE daemon at the other end of the tunnel; empty if
   *     the other end initiates
   * @param ports the UDP ports on which that daemon must respond
   */
  private record PeerDetails(
      UnreachablePeer unreachable, List<IpAddress> ikeAddresses, List<Integer> ports) {
    ProbeTarget probeTarget() {
      return unreachable.probeTarget();
    }

    Kind kind() {
      return unreachable.kind();
    }

    /**
     * Returns whether pod traffic to the peer uses the cloud's own CNI instead of the tunnel. The
     * tunnel then transports only control traffic.
     */
    boolean isWithinCloud() {
      return unreachable.peer().daemon() == IkeDaemon.RELAY
          && unreachable.peer().routes().stream()
              .noneMatch(route -> route.to().contains(probeTarget().target()));
    }

    /**
     * Returns whether test packets can be traced to find where they are dropped. Returns false if
     * the problem is a missing tunnel.
     */
    boolean isTraceable() {
      return switch (kind()) {
        case TUNNEL, DIRECT_PATH -> false;
        case PING, TCP, UDP -> true;
      };
    }

    static PeerDetails of(UnreachablePeer unreachable, NodeNetworkPlan plan) {

      var endpoints = endpoints(unreachable.peer(), plan);
      var ikeAddresses = endpoints.stream().flatMap(end -> end.remoteAddresses().stream()).toList();
      var ports =
          endpoints.stream()
              .findFirst()
              .map(PeerTunnelPlan::remotePorts)
              .orElse(List.of(Connection.IKE_PORT, Connection.NAT_PORT));
      return new PeerDetails(unreachable, ikeAddresses, ports);
    }

    /** Returns the peer, or the relays if no direct tunnel is planned. */
    private static List<PeerTunnelPlan> endpoints(PeerTunnelPlan peer, NodeNetworkPlan plan) {
      return peer.connection() != null ? List.of(peer) : plan.peersOf(IkeDaemon.RELAY).toList();
    }

    String describePorts() {
      return "UDP " + TextFormatting.join(" and ", ports);
    }
  }

  /**
   * Creates a diagnoser.
   *
   * @param ikeProbers creates an IKE prober for each diagnosis, given a listener for the replies
   */
  PathDiagnoser(
      CommandRunner host,
      Function<Consumer<IkeEndpoint>, IkeProber> ikeProbers,
      FirewallDropLog drops) {
    this.drops = drops;
    this.host = host;
    this.trace = new NftPacketTracer(host);
    this.ikeProbers = ikeProbers;
  }

  /**
   * Returns the fault of each unreachable peer, by {@link UnreachablePeer#key}. Peers for which no
   * cause was found are omitted. The drops of the host's firewall go to the log instead.
   */
  Map<String, Fault> of(List<UnreachablePeer> unreachablePeers, NodeNetworkPlan plan)
      throws IOException {
    var cases = unreachablePeers.stream().map(each -> PeerDetails.of(each, plan)).toList();
    var tunnels =
        new TreeSet<String>(IkeWorkerDaemon.areEnabled(plan) ? IkeWorkerDaemon.DEVICES : List.of());
    plan.tunnels().forEach(peer -> peer.routes().forEach(route -> tunnels.add(route.device())));
    var flows = new HashSet<Flow>();
    var ikeAddresses = new TreeSet<IpAddress>();
    for (var each : cases) {
      ikeAddresses.addAll(each.ikeAddresses());
      if (each.isTraceable()) {
        flows.add(each.probeTarget().outbound());
        flows.add(each.probeTarget().outbound().reversed());
      }
    }
    Set<IkeEndpoint> responding = ConcurrentHashMap.newKeySet();
    try (var ikeProber = ikeProbers.apply(responding::add)) {
      var trails = trace.trace(flows, () -> send(cases, ikeProber));
      var evidence =
          new Evidence(trails, tunnels, ikeAddresses, unroutable(ikeAddresses), responding);
      // Peers send IKE packets so rarely that a trace may see none.
      boolean mayHaveMissedDrops = !firewallChanged.getAndSet(false) && trails.ike().isEmpty();
      var found = new TreeMap<String, Fault>();
      for (var each : cases) {
        var blocked = blockedTraffic(each, trails, plan);
        if (blocked.isEmpty() && each.kind() == Kind.TUNNEL && mayHaveMissedDrops) {
          blocked =
              blockedByPeer.getOrDefault(each.unreachable().key(), List.of()).stream()
                  .filter(before -> before.traffic() == RequiredTraffic.TUNNELS)
                  .toList();
        }
        blockedByPeer.put(each.unreachable().key(), blocked);
        boolean stopsPods = blocked.stream().anyMatch(one -> one.traffic() == RequiredTraffic.PODS);
        var fault = stopsPods ? null : fault(each, evidence);
        if (!blocked.isEmpty() && (fault == null || !fault.step().isOnThisHost())) {
          fault = Fault.DIAGNOSING; // Until the firewall check reports the drops.
        }
        if (fault != null) {
          found.put(each.unreachable().key(), fault);
        }
      }
      return found;
    }
  }

  /** Makes the next diagnosis discard the drops that it does not see again. */
  void onFirewallChanged() {
    firewallChanged.set(true);
  }

  /** Logs the drops of the peers that are still unreachable, by {@link UnreachablePeer#key}. */
  void logDrops(Set<String> unreachable) {
    blockedByPeer.keySet().retainAll(unreachable);
    drops.set("peers", blockedByPeer.values().stream().flatMap(List::stream).toList());
  }

  /** Returns the packets to and from a peer that the rules of other programs drop. */
  private static List<BlockedTraffic> blockedTraffic(
      PeerDetails peer, Results trails, NodeNetworkPlan plan) {
    var outbound = peer.probeTarget().outbound();
    var blocked = trails.blocked(RequiredTraffic.PODS, List.of(outbound, outbound.reversed()));
    for (var pods : plan.cni().values()) {
      var drop = trails.discovery().get(pods.resource().bridge());
      if (drop != null && outbound.to().isV6()) {
        blocked.add(new BlockedTraffic(RequiredTraffic.PODS, "IPv6 neighbour discovery", drop));
      }
    }
    trails
        .droppedIke()
        .forEach((flow, drop) -> {
          var ends = List.of(flow.from(), flow.to());
          var address = peer.unreachable().peer().address();
          ikeTraffic(ends, plan.ownAddress(), address, peer.ikeAddresses())
              .ifPresent(kind -> blocked.add(new BlockedTraffic(kind, "IKE " + flow, drop)));
        });
    blocked.removeIf(each -> each.drop().isManaged());
    return blocked;
  }

  /**
   * Returns the kind of traffic with a peer that an IKE packet belongs to, if any. Only end-to-end
   * tunnels use the fabric addresses {@code own} and {@code peer} for IKE.
   */
  static Optional<RequiredTraffic> ikeTraffic(
      List<IpAddress> ends, @Nullable IpAddress own, IpAddress peer, List<IpAddress> ikeAddresses) {
    if (ends.contains(peer)) {
      return Optional.of(RequiredTraffic.RELAYED);
    }
    if (own != null && ends.contains(own)) {
      return Optional.empty();
    }
    // If the peer initiates the tunnel, any other IKE packet may be from the peer.
    return Optional.of(RequiredTraffic.TUNNELS)
        .filter(_ -> ikeAddresses.isEmpty() || !Collections.disjoint(ends, ikeAddresses));
  }

  private static void send(List<PeerDetails> cases, IkeProber ikeProber) {
    cases.stream()
        .flatMap(each ->
            each.ikeAddresses().stream()
                .flatMap(
                    address -> each.ports().stream().map(port -> new IkeEndpoint(address, port))))
        .distinct()
        .forEach(ikeProber::probe);

    var pinged = new LinkedHashMap<ProbeSource, List<IpAddress>>();
    var connected = new LinkedHashMap<ProbeSource, List<IpAddress>>();
    for (var each : cases) {
      var probeTarget = each.probeTarget();
      switch (each.kind()) {
        case TUNNEL, DIRECT_PATH -> {}
        case PING ->
            pinged
                .computeIfAbsent(probeTarget.from(), _ -> new ArrayList<>())
                .add(probeTarget.target());
        case TCP, UDP ->
            connected
                .computeIfAbsent(probeTarget.from(), _ -> new ArrayList<>())
                .add(probeTarget.target());
      }
    }
    pinged.forEach((from, targets) -> sendAsync(() -> ping(from, targets)));
    connected.forEach(
        (from, targets) -> sendAsync(() -> TcpUdpProbe.unanswered(from.commands(), targets, 0)));
  }

  private static void ping(ProbeSource from, List<IpAddress> targets) throws IOException {
    var format = IcmpEchoRequestFormat.of(from.source(), IcmpEchoRequestFormat.USUAL_PAYLOAD_BYTES);
    new SocketPinger(from.commands()).send(new IcmpPinger.PingSeries(format, targets, 4, 250, 250));
  }

  private static void sendAsync(TestPacketSender task) {
    Thread.ofVirtual()
        .name("sender")
        .start(() -> {
          try {
            task.send();
          } catch (IOException unsent) {
            // The trace then shows no packet, which is reported as a fault.
          }
        });
  }

  private @Nullable Fault fault(PeerDetails problem, Evidence evidence) throws IOException {
    var probeTarget = problem.probeTarget();
    if (problem.kind() == Kind.DIRECT_PATH) {
      var end = underlayFault(problem, evidence);
      return end == null
          ? null
          : new Fault(FailureStage.RELAYED, end.problem().withPrefix(RELAYED + ": "));
    }

    if (problem.isTraceable()) {
      var outbound = probeTarget.outbound();
      var out = evidence.trails().of(outbound);
      if (!out.seen()) {
        return new Fault(
            FailureStage.NODE,
            Problem.error(
                "probes from %s do not reach this host".formatted(probeTarget.from().source())
                    + Problem.UNKNOWN_CAUSE,
                "run '%s' to see why".formatted(routeCommand(probeTarget))),
            false);
      }
      if (out.device() != null && out.dropped() == null && problem.isWithinCloud()) {
        return new Fault(
            FailureStage.REMOTE,
            Problem.symptom("no reply arrives through the cloud's CNI device " + out.device()));
      }
      if (out.device() != null && !evidence.tunnels().contains(out.device())) {
        return new Fault(
            FailureStage.ROUTE,
            "another program's route or rule sends pod traffic to %s instead of a tunnel"
                .formatted(out.device()),
            "run 'ip rule' and 'ip route get %s' to find it".formatted(probeTarget.target()));
      }
      if (problem.unreachable().peer().relayed().endToEnd() != null
          && HostNetworkSettings.RELAY_DEVICE.equals(out.device())) {
        return new Fault(
            FailureStage.REMOTE, Problem.symptom("the peer does not respond through the relay"));
      }
      if (!out.left() || out.dropped() != null) {
        return localFault(out, "to the peer", outbound);
      }
      var back = evidence.trails().of(outbound.reversed());
      // Only dropped inbound packets indicate a local fault. Delivered packets are the peer's
      // own probes or rejections.
      if (back.seen() && (!back.left() || back.dropped() != null)) {
        return localFault(back, "from the peer", outbound.reversed());
      }
    }
    return underlayFault(problem, evidence);
  }

  static Fault protocolFault(Kind lost) {
    return new Fault(
        FailureStage.REMOTE, Problem.symptom("the peer responds to ping but not to " + lost));
  }

  /**
   * Returns the fault that stops the tunnel's own IKE and ESP packets, checking this host first.
   * Returns null if there is no evidence.
   */
  private static @Nullable Fault underlayFault(PeerDetails problem, Evidence evidence) {
    if (problem.kind() != Kind.TCP && problem.kind() != Kind.UDP) {

      // If the peer initiates the tunnel, its address is unknown. Check the routes to the
      // other tunnel endpoints, which use the same uplink.
      Collection<IpAddress> endpoints =
          problem.ikeAddresses().isEmpty() ? evidence.ikeAddresses() : problem.ikeAddresses();
      if (!endpoints.isEmpty() && evidence.unroutable().containsAll(endpoints)) {
        return new Fault(
            FailureStage.ROUTE,
            Problem.error(
                "this host has no route to the tunnel endpoint %s"
                    .formatted(endpoints.iterator().next()),
                "configure an address and a default route on its uplink"),
            false);
      }
    }
    return switch (problem.kind()) {
      case TUNNEL -> new Fault(FailureStage.TUNNEL, describeIkeStatus(problem, evidence));
      // If the peer initiates the tunnel and this host drops none of its packets, the cause
      // is not visible from here.
      case DIRECT_PATH ->
          problem.ikeAddresses().isEmpty()
              ? null
              : new Fault(FailureStage.TUNNEL, describeDirectFailure(problem, evidence));
      case PING -> new Fault(FailureStage.REMOTE, describeIkeStatus(problem, evidence));
      case TCP, UDP -> protocolFault(problem.kind());
    };
  }

  /**
   * Describes why a direct tunnel cannot be established. The peer is known to be running, because
   * it responds through the relay.
   */
  private static Problem describeDirectFailure(PeerDetails problem, Evidence evidence) {
    return problem.ports().stream().anyMatch(port -> isOpen(problem, evidence, port))
        ? describeIkeStatus(problem, evidence)
        : Problem.error(
            "no response from %s".formatted(TextFormatting.join(", ", problem.ikeAddresses())),
            "allow %s in the peer's firewall and in the network between the two nodes"
                .formatted(problem.describePorts()));
  }

  private static Problem describeIkeStatus(PeerDetails problem, Evidence evidence) {
    if (problem.ikeAddresses().isEmpty()) {
      return Problem.symptom("no reply arrives");
    }
    var addresses = TextFormatting.join(", ", problem.ikeAddresses());
    boolean ikePortOpen = isOpen(problem, evidence, problem.ports().getFirst());
    boolean natPortOpen = isOpen(problem, evidence, problem.ports().getLast());
    if (ikePortOpen && natPortOpen) {
      return Problem.symptom("no reply arrives, although IKE at %s responds".formatted(addresses));
    }
    return ikePortOpen || natPortOpen
        ? Problem.error(
            "UDP port %d at %s responds but port %d does not"
                .formatted(
                    ikePortOpen ? Connection.IKE_PORT : Connection.NAT_PORT,
                    addresses,
                    ikePortOpen ? Connection.NAT_PORT : Connection.IKE_PORT),
            "allow both ports")
        : Problem.symptom(
            "no response from %s on %s".formatted(addresses, problem.describePorts()));
  }

  private static boolean isOpen(PeerDetails problem, Evidence evidence, int port) {
    return problem.ikeAddresses().stream()
        .anyMatch(address -> evidence.responding().contains(new IkeEndpoint(address, port)));
  }

  private Fault localFault(FlowResult trail, String direction, Flow flow) throws IOException {

    if (trail.dropped() != null) {
      return new Fault(
          FailureStage.FIREWALL,
          Problem.error("Selvedge's own packet filter drops packets " + direction)
              .withDetails(trail.dropped().toString()));
    }
    var connections =
        host.call(() -> Optional.ofNullable(ConntrackUsage.read()))
            .filter(table -> table.exceeds(90));
    if (connections.isPresent()) {
      return new Fault(
          FailureStage.NODE,
          "the conntrack table on this host is full (the limit is %d entries), so new connections are dropped"
              .formatted(connections.get().limit()),
          "increase net.netfilter.nf_conntrack_max");
    }

    return new Fault(
        FailureStage.ROUTE,
        "this host does not forward packets " + direction + Problem.UNKNOWN_CAUSE,
        "check 'ip rule', '%s', 'ip xfrm policy' and the forwarding and rp_filter sysctls of its interfaces"
            .formatted(flow.routeGet(trail.inputDevice())));
  }

  /**
   * Returns the command line that shows the route of a probe in the network namespace from which
   * the probe is sent.
   */
  private static String routeCommand(ProbeTarget probeTarget) {
    var line = new ArrayList<>(probeTarget.from().commands().prefix());
    line.add(probeTarget.outbound().routeGet(null));
    return String.join(" ", line);
  }

  /** Returns the given addresses to which this host has no route. */
  private Set<IpAddress> unroutable(Set<IpAddress> addresses) throws IOException {
    var ordered = List.copyOf(addresses);
    var lines = ordered.stream().map(each -> "route get " + each + "\n");
    var answer =
        host.attempt(lines.collect(Collectors.joining()), List.of("ip", "-force", "-batch", "-"));
    return FAILED_COMMAND
        .matcher(answer.stderr())
        .results()
        .map(failed -> ordered.get(Integer.parseInt(failed.group(1)) - 1))
        .collect(Collectors.toSet());
  }
}
