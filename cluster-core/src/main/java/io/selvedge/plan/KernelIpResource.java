// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.HostNetworkSettings.EDGE_TABLE;
import static io.selvedge.plan.HostNetworkSettings.INBOUND_OVERLAY_TABLE;
import static io.selvedge.plan.HostNetworkSettings.OVERLAY_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.OVERLAY_MTU;
import static io.selvedge.plan.HostNetworkSettings.PATH_TABLE;
import static io.selvedge.plan.HostNetworkSettings.PROBE_TABLE;
import static io.selvedge.plan.HostNetworkSettings.RELAY_TABLE;
import static io.selvedge.plan.HostNetworkSettings.UNREACHABLE_METRIC;
import static io.selvedge.plan.HostNetworkSettings.UPLINK_METRIC;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A resource that Selvedge manages in the kernel's IP stack, such as a device, address, route,
 * routing rule or sysctl. Tunnels and the packet filter have their own resource types.
 */
public sealed interface KernelIpResource extends HostNetworkResource {

  /**
   * The TOS value that marks probes of a specific tunnel. It is an unassigned DSCP code point (RFC
   * 2474).
   */
  int PROBE_TOS = 0x14;

  /** The TOS value that marks probes of a peer through the relay. It is also unassigned. */
  int RELAY_PROBE_TOS = 0x0c;

  /** The number of the main routing table. */
  int MAIN_TABLE = 254;

  /**
   * Selvedge's own network device: a bridge without ports that is up. It only has addresses
   * assigned and does not forward traffic.
   */
  record FabricDevice(String name) implements KernelIpResource {
    @Override
    public String key() {
      return "device " + name;
    }
  }

  /** A local /32 or /128 address on Selvedge's own device. */
  record Address(IpAddress address, String device) implements KernelIpResource {
    @Override
    public String key() {
      return "address " + address + " dev " + device;
    }
  }

  /**
   * Makes packets for a prefix skip foreign routing rules, such as those of a VPN, that come before
   * Selvedge's rules. Nothing is installed in the kernel while there are no such rules. Requires a
   * {@link Rule#toMain} for the same prefix with {@link HostNetworkSettings#LAST_PRIORITY}.
   */
  record ForeignRuleBypass(Cidr to) implements KernelIpResource {
    @Override
    public String key() {
      return "precedence " + to;
    }
  }

  /**
   * A policy routing rule. The kernel evaluates rules in ascending order of priority. A selector
   * that is null or 0 matches every packet.
   *
   * @param iif the incoming device, or {@code lo} for packets from the host itself
   * @param oif the outgoing device to which the sender is bound
   * @param icmpOnly whether only ICMP matches. A rule for probes needs this, because the outer
   *     packets of an end-to-end tunnel have the same source, and are routed with a pod's DSCP.
   *     With kernel ESP, that is so even if the DSCP is not copied.
   * @param table the table to look up, or 0 to reject the packet as unreachable
   * @param suppressDefault whether the default routes of the table are ignored
   */
  record Rule(
      boolean v6,
      @Nullable Cidr from,
      @Nullable Cidr to,
      @Nullable String iif,
      @Nullable String oif,
      int tos,
      boolean icmpOnly,
      int table,
      boolean suppressDefault,
      int priority)
      implements KernelIpResource {

    /** Sends packets for a prefix to the main table, such as packets for local pods. */
    public static Rule toMain(Cidr to, int priority) {
      return toMain(to, null, priority);
    }

    /** Sends packets for a prefix to the main table if they come from the given device. */
    public static Rule toMain(Cidr to, @Nullable String iif, int priority) {
      return new Rule(to.isV6(), null, to, iif, null, 0, false, MAIN_TABLE, false, priority);
    }

    /** Looks up all packets of one IP family in a table. */
    public static Rule toTable(boolean v6, int table, int priority) {
      return new Rule(v6, null, null, null, null, 0, false, table, false, priority);
    }

    /** Uses all routes of the main table except its default routes. */
    public static Rule nonDefaultRoutes(boolean v6, int priority) {
      return new Rule(v6, null, null, null, null, 0, false, MAIN_TABLE, true, priority);
    }

    /** Looks up the packets that arrive on a device in a table. */
    public static Rule fromDevice(boolean v6, String device, int table, int priority) {
      return new Rule(v6, null, null, device, null, 0, false, table, false, priority);
    }

    /** Looks up packets with a source address, such as that of an uplink, in a table. */
    public static Rule fromSource(IpAddress from, int table, int priority) {
      return fromSource(from, null, 0, table, priority);
    }

    /**
     * Sends tunnel probes to a dedicated table. An echo reply has the TOS of its request, so
     * replies use the same table.
     */
    public static Rule probes(IpAddress from, int table, int priority) {
      return fromSource(
          from, null, table == RELAY_TABLE ? RELAY_PROBE_TOS : PROBE_TOS, table, priority);
    }

    /**
     * Sends the reply to a tunnel probe back through the device on which the probe arrived. IPv6
     * needs this rule because the kernel ignores the traffic class of an echo reply during the
     * route lookup.
     */
    public static Rule probeReplies(IpAddress from, String device, int table, int priority) {
      return fromSource(from, device, 0, table, priority);
    }

    /**
     * Rejects tunnel probes that have no route in the probe table, so that they take no other path.
     */
    public static Rule rejectProbes(IpAddress from, int priority) {
      return fromSource(from, null, PROBE_TOS, 0, priority);
    }

    private static Rule fromSource(
        IpAddress from, @Nullable String oif, int tos, int table, int priority) {
      return new Rule(
          from.isV6(), from.asCidr(), null, null, oif, tos, tos != 0, table, false, priority);
    }

    /** Returns the rule in the syntax of ip-rule(8). */
    public String arguments() {
      return argument("from", from)
          + argument("to", to)
          + argument("iif", iif)
          + argument("oif", oif)
          + tosArgument(tos)
          + (icmpOnly ? " ipproto " + (v6 ? 58 : 1) : "")
          + (table == 0 ? " unreachable" : " lookup " + table)
          + (suppressDefault ? " suppress_prefixlength 0" : "")
          + " priority "
          + priority;
    }

    @Override
    public String key() {
      return (v6 ? "rule v6" : "rule") + arguments();
    }
  }

  /**
   * A route. A number that is 0 leaves the kernel's default in place.
   *
   * @param device the outgoing device, or null to make the prefix unreachable
   * @param via the router, which is assumed to be on the link
   * @param source the source address of packets from the host itself
   * @param mtu the path MTU in bytes
   * @param tos the TOS value that packets must have to use the route
   * @param encapsulation the outer addresses of a route into the {@link OverlayDevice}
   */
  record Route(
      Cidr to,
      int table,
      long metric,
      int tos,
      @Nullable String device,
      @Nullable IpAddress via,
      @Nullable IpAddress source,
      int mtu,
      @Nullable Encapsulation encapsulation)
      implements KernelIpResource {

    /**
     * Makes a prefix unreachable unless another route matches, so that its traffic fails closed.
     */
    public static Route unreachable(Cidr to) {
      return unreachable(to, MAIN_TABLE, UNREACHABLE_METRIC);
    }

    private static Route unreachable(Cidr to, int table, long metric) {
      return new Route(to, table, metric, 0, null, null, null, 0, null);
    }

    private static Route of(
        Cidr to, int table, String device, @Nullable IpAddress via, @Nullable IpAddress source) {
      return new Route(to, table, 0, 0, device, via, source, 0, null);
    }

    /**
     * Sends a service CIDR to Selvedge's own device, so that packets from the host itself reach the
     * service NAT rules.
     */
    public static Route toDevice(Cidr to, String device) {
      return of(to, MAIN_TABLE, device, null, null);
    }

    /** Sends packets for a peer's prefix through a healthy tunnel. */
    public static Route path(Cidr to, String device, IpAddress source) {
      return of(to, PATH_TABLE, device, null, source);
    }

    /** Sends only probes, of any size, to a peer through an established tunnel. */
    public static Route probe(IpAddress to, String device, IpAddress source) {
      return of(to.asCidr(), PROBE_TABLE, device, null, source);
    }

    /**
     * Leads to an edge's pods on a node that runs another CNI plugin, for packets that none of the
     * node's own tunnels match. It takes precedence over that plugin's routes, which could send the
     * packets to the edge unencrypted.
     *
     * @param hop the next hop, or null to make the prefix unreachable
     */
    public static Route edge(Cidr to, @Nullable NextHop hop) {
      return hop == null
          ? unreachable(to, EDGE_TABLE, 0)
          : of(to, EDGE_TABLE, hop.device(), hop.via(), hop.source());
    }

    /** Sends packets through a specific uplink. */
    public static Route uplink(Cidr to, int table, Uplink uplink) {
      return new Route(
          to, table, UPLINK_METRIC, 0, uplink.device(), uplink.router(), uplink.address(), 0, null);
    }

    /**
     * Sends packets for a prefix of a remote cluster into the overlay. Like a {@link #path}, the
     * route depends on the health of tunnels and is not part of the plan. The outer packet is
     * routed like any other packet, so a route must lead {@code outerDestination} into a tunnel.
     *
     * <p>An edge, or a cloud node whose CNI plugin is Selvedge, sends from its fabric address to
     * that of a connector. A connector sends from its control address to that of a connector of the
     * remote cluster or the host, or from its fabric address to another connector of its own
     * cluster.
     *
     * <p>A route to a control address applies only to probes, which verify that the host relays
     * between two members. All other packets for the address use its own tunnel.
     *
     * @param source a local address in the cluster's pod CIDRs and in the IP family of {@code to};
     *     null if the node has none
     */
    public static Route overlay(
        Cidr to, IpAddress outerSource, IpAddress outerDestination, @Nullable IpAddress source) {
      int tos = ClusterSetAdmission.CONTROL_RANGE.contains(to) ? PROBE_TOS : 0;
      return new Route(
          to,
          PATH_TABLE,
          0,
          tos,
          OVERLAY_DEVICE,
          null,
          source,
          OVERLAY_MTU,
          new Encapsulation(outerSource, outerDestination));
    }

    /**
     * Passes packets from the overlay on from a connector to the node of its own cluster that has
     * the prefix. Traffic within the cluster does not use the route. Both outer addresses are
     * fabric addresses. The route is part of the plan, because the route of the outer packet
     * selects the tunnel.
     */
    public static Route inboundOverlay(Cidr to, IpAddress outerSource, IpAddress outerDestination) {
      return new Route(
          to,
          INBOUND_OVERLAY_TABLE,
          0,
          0,
          OVERLAY_DEVICE,
          null,
          null,
          OVERLAY_MTU,
          new Encapsulation(outerSource, outerDestination));
    }

    /**
     * Returns whether the outer packets between connectors can be fragmented, so that a connection
     * can move to a {@link #forwarded} route without a smaller MTU. Linux does not fragment if
     * either header is IPv6.
     */
    boolean keepsMtuWhenForwarded(IpAddress fabricAddress) {
      return !to.isV6() && !fabricAddress.isV6();
    }

    /** Returns a route that sends the same packets to another connector. */
    Route forwarded(int inTable, Encapsulation outer) {
      int innerMtu =
          keepsMtuWhenForwarded(outer.source()) ? HostNetworkSettings.TUNNEL_MTU : OVERLAY_MTU;
      return new Route(
          to, inTable, 0, 0, HostNetworkSettings.FORWARDING_DEVICE, null, source, innerMtu, outer);
    }

    /**
     * Returns this route into an end-to-end tunnel with the largest MTU at which the tunnel's
     * packets need no fragments, but at least the minimum of IPv6.
     *
     * @param outerMtu the MTU of the relayed path in bytes
     */
    public Route withRoomForEsp(int outerMtu, IpAddress fabricAddress) {
      // The IP, UDP and ESP headers, the IV and the ICV enclose a padded payload with a
      // trailer of 2 bytes.
      int inner = (outerMtu - (fabricAddress.isV6() ? 40 : 20) - 8 - 8 - 8 - 16) / 4 * 4 - 2;
      return withMtu(Math.max(mtu == 0 ? inner : Math.min(mtu, inner), to.isV6() ? 1280 : 0));
    }

    public Route withMtu(int newMtu) {
      boolean isNarrow = to.isV6() && newMtu != 0 && newMtu < 1280;
      int usable = isNarrow ? HostNetworkSettings.NARROW_IPV6_MTU : newMtu;
      return new Route(to, table, metric, tos, device, via, source, usable, encapsulation);
    }

    /** Returns a copy that applies only if no other route has the same prefix. */
    Route asFallback() {
      // The default metric of IPv6 is 1,024.
      return new Route(to, table, 2048, tos, device, via, source, mtu, encapsulation);
    }

    public Route withDevice(String newDevice) {
      return new Route(to, table, metric, tos, newDevice, via, source, mtu, encapsulation);
    }

    /** Returns whether this is an {@link #unreachable} route. */
    public boolean failsClosed() {
      return equals(unreachable(to));
    }

    /** Returns the next hop, or null if the route has no router. */
    public @Nullable NextHop nextHop() {
      return via == null || device == null || source == null
          ? null
          : new NextHop(via, device, source);
    }

    /**
     * Returns the fields that identify the route in the kernel, in the syntax of ip-route(8). A
     * route replaces another route with the same identity.
     */
    public String identity() {
      return to
          + tosArgument(tos)
          + (table == MAIN_TABLE ? "" : " table " + table)
          + (metric == 0 ? "" : " metric " + metric);
    }

    /** Returns the arguments of ip-route(8) that select this route for deletion. */
    public String selector() {
      return device == null ? "unreachable " + identity() : identity() + " dev " + device;
    }

    /**
     * Returns the route in the syntax of ip-route(8). The MTU of the overlay is locked, so a tunnel
     * with a smaller MTU fragments the outer packets. Only the first node of a path then has to
     * report a packet as too big, and no ICMP error has to cross into another cluster.
     */
    public String arguments() {
      return selector()
          + (via == null ? "" : " via " + via + " onlink")
          + argument("src", source)
          + (mtu == 0 ? "" : (encapsulation == null ? " mtu " : " mtu lock ") + mtu)
          + (encapsulation == null ? "" : encapsulation.arguments());
    }

    @Override
    public String key() {
      return "route " + arguments();
    }
  }

  /**
   * The next hop of a route: the router, the device, and the source address for packets from the
   * host itself.
   */
  record NextHop(IpAddress via, String device, IpAddress source) {}

  /** The outer addresses of the packets that a route sends into the overlay. */
  record Encapsulation(IpAddress source, IpAddress destination) {
    private String arguments() {
      return (source.isV6() ? " encap ip6" : " encap ip")
          + " id 1 src "
          + source
          + " dst "
          + destination;
    }
  }

  private static String argument(String name, @Nullable Object value) {
    return value == null ? "" : " " + name + " " + value;
  }

  private static String tosArgument(int tos) {
    return tos == 0 ? "" : " tos 0x" + Integer.toHexString(tos);
  }

  /**
   * A VXLAN-GPE device whose packets travel inside the tunnels. It has no addresses, because each
   * route names the outer addresses.
   *
   * @param port the UDP port
   * @param mtu the MTU in bytes
   */
  record OverlayDevice(String name, int port, int mtu) implements KernelIpResource {
    public static final OverlayDevice BETWEEN_CLUSTERS =
        new OverlayDevice(OVERLAY_DEVICE, HostNetworkSettings.OVERLAY_PORT, OVERLAY_MTU);
    public static final OverlayDevice BETWEEN_CONNECTORS =
        new OverlayDevice(
            HostNetworkSettings.FORWARDING_DEVICE,
            HostNetworkSettings.FORWARDING_PORT,
            HostNetworkSettings.TUNNEL_MTU);

    /** Returns whether the node may have {@link Route#overlay} routes. */
    public static boolean isPlanned(NodeNetworkPlan plan) {
      return plan.ip().containsKey(BETWEEN_CLUSTERS.key());
    }

    @Override
    public String key() {
      return "overlay-device " + name;
    }
  }

  /**
   * The CNI bridge. It is up, and its only addresses are the gateway addresses of the local pod
   * CIDRs.
   */
  record PodBridge(String name, SortedSet<Cidr> podCidrs) implements KernelIpResource {
    public PodBridge {
      podCidrs = ImmutableCopies.sortedSet(podCidrs);
    }

    @Override
    public String key() {
      return "bridge " + name + " pods " + TextFormatting.join(",", podCidrs);
    }
  }

  /**
   * A network namespace on the CNI bridge in which the kernel answers probes, so that probes take
   * the same path as pod traffic. It runs no container and has the {@link Cidr#probeAddress}
   * address of each local pod CIDR.
   */
  record ProbeNetns(String bridge, SortedSet<Cidr> podCidrs) implements KernelIpResource {
    public ProbeNetns {
      podCidrs = ImmutableCopies.sortedSet(podCidrs);
    }

    @Override
    public String key() {
      return "probe on " + bridge + " pods " + TextFormatting.join(",", podCidrs);
    }
  }

  /**
   * Enables packet forwarding on a network device, even if replies arrive on a different device.
   * For a device that Selvedge manages, this resource also requires that the device is up and has
   * its MTU, routes and bridge ports. A device that does not exist yet is left alone, because it
   * will inherit the default sysctls when it is created.
   */
  record DeviceForwarding(String device) implements KernelIpResource {
    @Override
    public String key() {
      return "forwarding dev " + device;
    }
  }

  /** A kernel setting under {@code net.}, named in the dotted notation of sysctl(8). */
  record Sysctl(String name, String value) implements KernelIpResource {
    @Override
    public String key() {
      return "sysctl " + name + "=" + value;
    }
  }
}
