// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The host properties that the planner needs: device names, ports and kernel capabilities. Device
 * names and ports are the same on every node of a fabric, except for the CNI bridge.
 *
 * @param relayDevice the device for tunnels to connectors
 * @param directDevice the device for tunnels between members of a Community
 * @param ownDevice the device to which the node's overlay addresses are assigned
 * @param bridge the CNI bridge
 * @param controlPort the UDP port for gossip
 * @param gatewayPort the UDP port for reports
 * @param clusterPort the TCP port of the Akka cluster
 * @param authorityPorts the TCP ports of the authority's API and join server; empty on nodes that
 *     neither serve nor forward them
 * @param ipv6 whether the kernel supports IPv6; if not, no IPv6 resources are planned
 * @param inCloud whether the node was enrolled in a role other than edge; pods that use another CNI
 *     plugin then keep working if the node loses its grant
 * @param nameServers the addresses to which local pods send DNS queries
 */
public record HostNetworkSettings(
    String relayDevice,
    String directDevice,
    String ownDevice,
    String bridge,
    int controlPort,
    int gatewayPort,
    int clusterPort,
    List<Integer> authorityPorts,
    boolean ipv6,
    boolean inCloud,
    List<IpAddress> nameServers) {
  public HostNetworkSettings {
    nameServers = List.copyOf(nameServers);
  }

  /**
   * The default device for tunnels to connectors. libipsec numbers its devices in the order in
   * which the IKE daemons start, and the relay daemon starts first.
   */
  public static final String RELAY_DEVICE = "ipsec0";

  public static final String DIRECT_DEVICE = "ipsec1";

  /** The device for the end-to-end tunnels, which protect pod traffic from relays. */
  public static final String END_TO_END_DEVICE = "ipsec2";

  /** The UDP port of end-to-end tunnels, at the fabric addresses of both edges. */
  public static final int END_TO_END_PORT = 4520;

  /**
   * The device through which connectors forward packets to each other. Its name matches firewall
   * rules for {@code ipsec+}.
   */
  public static final String FORWARDING_DEVICE = "ipsec-forward";

  /** The UDP port of the {@link #FORWARDING_DEVICE}. */
  public static final int FORWARDING_PORT = 7951;

  /**
   * The names of all devices that can lead into tunnels. On a connector, the numbered devices after
   * the first belong to IKE workers.
   */
  public static final List<String> TUNNEL_DEVICES =
      Stream.of(List.of(RELAY_DEVICE), IkeWorkerDaemon.DEVICES, List.of(FORWARDING_DEVICE))
          .flatMap(List::stream)
          .toList();

  /**
   * The MTU of every tunnel device, in bytes. It equals the MTU that libipsec sets on its device,
   * so that all ends agree.
   */
  public static final int TUNNEL_MTU = 1400;

  /**
   * The MTU of an IPv6 route whose tunnel passes less than 1,280 bytes, the minimum of IPv6 (RFC
   * 8200, section 5). The firewall recognizes such routes by the extra byte.
   */
  public static final int NARROW_IPV6_MTU = 1281;

  /**
   * The name of Selvedge's own device on nodes that run Calico. Calico takes the address of the
   * newest device as the node address, unless the device name matches its exclusion list, as this
   * name does.
   */
  public static final String OWN_DEVICE_WITH_CALICO = "dummy-selvedge";

  /**
   * The UDP source port for hole punching and NAT mapping discovery. The packet filter rewrites it
   * to the IKE port.
   */
  public static final int PUNCH_PORT = 4502;

  /**
   * The name of the CNI network. It must never change on a node, because host-local IPAM stores its
   * allocations under this name.
   */
  public static final String NETWORK = "selvedge";

  /** The routing table that contains the routes of the currently healthy paths. */
  public static final int PATH_TABLE = 219;

  /** The routing table into which the IKE daemon for connector tunnels installs its routes. */
  public static final int RELAY_TABLE = 220;

  /**
   * The routing table into which the IKE daemon for direct tunnels installs its own routes. No
   * routing rule refers to this table.
   */
  public static final int DIRECT_TABLE = 221;

  /**
   * The routing table that lets probes use every established direct tunnel, whether or not the
   * tunnel is healthy.
   */
  public static final int PROBE_TABLE = 222;

  /**
   * The routing table that contains the {@link KernelIpResource.Route#edge} routes to edge pods.
   */
  public static final int EDGE_TABLE = 223;

  /** The routing table that contains the routes to peers through the selected uplink. */
  public static final int UPLINK_TABLE = 224;

  /** The routing table that contains the {@link KernelIpResource.Route#inboundOverlay} routes. */
  public static final int INBOUND_OVERLAY_TABLE = 225;

  /** The routing table in which a connector finds the nodes that use other connectors. */
  public static final int FORWARDING_TABLE = 226;

  /** The routing table for relayed packets to the addresses of other connectors. */
  public static final int CONNECTOR_TABLE = 227;

  /** Like {@link #DIRECT_TABLE}, for the IKE daemon of the end-to-end tunnels. */
  public static final int END_TO_END_TABLE = 228;

  /**
   * The name of the device that encapsulates pod traffic between clusters. Calico's detection of
   * the node address ignores names that start with {@code tunl}.
   */
  public static final String OVERLAY_DEVICE = "tunl-selvedge";

  /** The IFB device in which tunnel traffic waits if the uplink has a rate. */
  public static final String SHAPER_DEVICE = "ifb-selvedge";

  /** The UDP port of the overlay, which IANA has assigned to VXLAN-GPE. */
  public static final int OVERLAY_PORT = 4790;

  /**
   * The MTU of the overlay, in bytes. It leaves room in a tunnel for an IPv6, a UDP and a VXLAN-GPE
   * header, so it is the same in clusters with IPv4 and IPv6 fabric addresses.
   */
  public static final int OVERLAY_MTU = TUNNEL_MTU - 40 - 8 - 8;

  /**
   * The metric of Selvedge's uplink routes. The unusual value distinguishes them from the host's
   * own routes.
   */
  public static final long UPLINK_METRIC = 4278198273L;

  /** The metric of unreachable routes. Every usable route to the same prefix has a lower one. */
  static final long UNREACHABLE_METRIC = 4278198272L;

  static final int EDGE_PRIORITY = 230;

  /** The priority of the routing rule that selects {@link #PATH_TABLE}. */
  public static final int PATH_PRIORITY = 210;

  /**
   * The priority of the first routing rule that Selvedge manages, which routes traffic to local
   * pods.
   */
  public static final int FIRST_PRIORITY = 206;

  static final int PROBE_PRIORITY = FIRST_PRIORITY + 1;
  static final int UNDERLAY_PRIORITY = PATH_PRIORITY - 1;

  /**
   * The priority of the routing rules that send fabric traffic to the main table if no tunnel route
   * matched. They come directly after the IKE daemon's rule, so that a later rule of another
   * program cannot capture this traffic.
   */
  public static final int LAST_PRIORITY = 221;

  /**
   * The sysctls that every node needs in order to forward pod traffic: IPv4 forwarding on, reverse
   * path filtering and ICMP redirects off.
   */
  static final List<KernelIpResource.Sysctl> SYSCTLS =
      List.of(
          new KernelIpResource.Sysctl("net.ipv4.ip_forward", "1"),
          new KernelIpResource.Sysctl("net.ipv4.conf.all.rp_filter", "0"),
          new KernelIpResource.Sysctl("net.ipv4.conf.default.rp_filter", "0"),
          new KernelIpResource.Sysctl("net.ipv4.conf.all.send_redirects", "0"),
          new KernelIpResource.Sysctl("net.ipv4.conf.default.send_redirects", "0"));

  /** The sysctl that enables IPv6 forwarding. It is planned only if pods use IPv6. */
  static final KernelIpResource.Sysctl FORWARDING_V6 =
      new KernelIpResource.Sysctl("net.ipv6.conf.all.forwarding", "1");

  /**
   * Returns the routing table number of an uplink. It is derived from the device name, so it does
   * not change when other uplinks are added or removed.
   */
  static int uplinkTable(String device) {
    return 0x5e000000 + (device.hashCode() & 0xffffff);
  }

  /** Returns whether a route with Selvedge's protocol number is of a kind that plans contain. */
  public static boolean isPlanRoute(KernelIpResource.Route route) {
    return switch (route.table()) {
      case KernelIpResource.MAIN_TABLE -> route.device() != null || route.failsClosed();
      case EDGE_TABLE, INBOUND_OVERLAY_TABLE, FORWARDING_TABLE, CONNECTOR_TABLE -> true;
      default -> route.metric() == UPLINK_METRIC;
    };
  }

  /** Returns the names of the sysctls that every plan sets. */
  public static SortedSet<String> sysctls() {
    var names = new TreeSet<String>();
    SYSCTLS.forEach(sysctl -> names.add(sysctl.name()));
    return names;
  }

  /** Returns the prefixes whose IP family the host supports. */
  SortedSet<Cidr> supported(SortedSet<Cidr> prefixes) {
    return ipv6
        ? prefixes
        : prefixes.stream().filter(this::supports).collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns whether the host supports the IP family of the prefix. */
  public boolean supports(Cidr prefix) {
    return ipv6 || !prefix.isV6();
  }

  SortedSet<String> tunnelDevices() {
    return new TreeSet<>(List.of(relayDevice, directDevice, END_TO_END_DEVICE));
  }

  /**
   * Returns the devices between which pod traffic is forwarded: the tunnel devices and the CNI
   * bridge.
   */
  public SortedSet<String> forwardingDevices() {
    return new TreeSet<>(List.of(relayDevice, directDevice, END_TO_END_DEVICE, bridge));
  }

  SortedSet<String> localDevices() {
    return new TreeSet<>(List.of(ownDevice, bridge));
  }

  HostNetworkSettings forCalico() {
    return new HostNetworkSettings(
        relayDevice,
        directDevice,
        OWN_DEVICE_WITH_CALICO,
        bridge,
        controlPort,
        gatewayPort,
        clusterPort,
        authorityPorts,
        ipv6,
        inCloud,
        nameServers);
  }
}
