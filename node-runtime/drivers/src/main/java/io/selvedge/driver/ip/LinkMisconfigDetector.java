// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.Cidr;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.PodBridge;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Detects settings that stop a managed network device from forwarding even though it exists and has
 * its addresses, and generates the commands that fix them. Foreign devices, such as the bridge of
 * another CNI plugin, are never reported as faulty.
 *
 * @param links the output of {@code ip -j -d address show}
 * @param routes the routes created by the kernel, from {@code ip -j -d route show}
 * @param values the current values of those {@link #settings} that exist
 * @param v6 whether the fabric uses IPv6
 */
record LinkMisconfigDetector(
    List<IpCommandJsonObject> links,
    List<IpCommandJsonObject> routes,
    Map<String, String> values,
    boolean v6) {
  private static final Set<String> TUNNEL_KINDS = Set.of("tun", "xfrm");

  /** Returns the names of the sysctls that are checked for a device. */
  static List<String> settings(String device) {
    return Stream.concat(Stream.of(disableIpv6Sysctl(device)), notifySysctls(device)).toList();
  }

  /**
   * Returns the sysctl assignments that enable IPv6 on every device to which the diff adds an IPv6
   * address. They must be written before the addresses are added.
   */
  static List<String> ipv6Sysctls(HostResourceDiff<KernelIpResource> diff) {
    return diff.add().stream()
        .flatMap(planned ->
            switch (planned.resource()) {
              case KernelIpResource.Address(var address, var device) when address.isV6() ->
                  Stream.of(device);
              case PodBridge(var name, var pods) when pods.stream().anyMatch(Cidr::isV6) ->
                  Stream.of(name);
              default -> Stream.<String>of();
            })
        .distinct()
        .map(device -> disableIpv6Sysctl(device) + "=0")
        .toList();
  }

  private static String disableIpv6Sysctl(String device) {
    return "net.ipv6.conf." + device + ".disable_ipv6";
  }

  /**
   * Returns the names of the sysctls that make a bridge notify its pods when its MAC address
   * changes.
   */
  private static Stream<String> notifySysctls(String device) {
    return Stream.of(
        "net.ipv4.conf." + device + ".arp_notify", "net.ipv6.conf." + device + ".ndisc_notify");
  }

  boolean isHealthy(String device) {
    return linkFixes(links, device).isEmpty()
        && bridgeFixes(device).isEmpty()
        && sysctlFixes(device).isEmpty();
  }

  /**
   * Returns the {@code ip -batch} lines that fix the link state, MTU and bridge ports of a device.
   * They must run before addresses are added, because a device with a small MTU rejects IPv6
   * addresses.
   */
  static List<String> linkFixes(List<IpCommandJsonObject> links, String device) {
    var lines = new ArrayList<String>();
    if (tunnel(links, device)
        .anyMatch(link ->
            !IpJsonParser.isUp(link) || link.number("mtu") != HostNetworkSettings.TUNNEL_MTU)) {
      lines.add("link set dev %s mtu %d up".formatted(device, HostNetworkSettings.TUNNEL_MTU));
    }
    var ports = links.stream().filter(link -> link.is("master", device)).toList();
    long mtu =
        ports.stream()
            .mapToLong(port -> port.number("mtu"))
            .reduce(HostNetworkSettings.TUNNEL_MTU, Math::min);
    for (var bridge : bridge(links, device).toList()) {
      if (IpJsonParser.hasFlag(bridge, "NOARP")) {
        lines.add("link set dev " + device + " arp on");
      }
      ports.stream()
          .filter(IpJsonParser::isDisabledPort)
          .forEach(port ->
              lines.add(
                  "link set dev %s type bridge_slave state 3".formatted(port.text("ifname"))));
      if (bridge.number("mtu") < mtu) {
        lines.add("link set dev %s mtu %d".formatted(device, mtu));
      }
      ports.stream()
          .filter(port -> port.text("ifname").startsWith("veth") && !IpJsonParser.isUp(port))
          .forEach(port -> lines.add("link set dev " + port.text("ifname") + " up"));
    }
    return lines;
  }

  /**
   * Returns the {@code ip -batch} lines that restore the connected routes and the link-local
   * address of the pod bridge. They must run after its addresses are added.
   */
  List<String> bridgeFixes(String device) {
    var podCidrs =
        IpJsonParser.podBridges(links)
            .filter(bridge -> bridge.name().equals(device))
            .flatMap(bridge -> bridge.podCidrs().stream())
            .toList();
    var lines = new ArrayList<String>();
    podCidrs.stream()
        .filter(pods -> !isRouted(pods, device))
        .forEach(pods -> lines.add(connectedRoute(pods, device)));
    // Without a link-local address, the bridge sends no neighbor solicitations for forwarded
    // packets (RFC 4861, 7.2.2).
    if (podCidrs.stream().anyMatch(Cidr::isV6)
        && bridge(links, device).noneMatch(IpJsonParser::hasLinkLocal)) {
      lines.add("address replace fe80::53/64 dev %s nodad".formatted(device));
    }
    return lines;
  }

  /** Returns the sysctl assignments, as {@code name=value}, that a device needs. */
  List<String> sysctlFixes(String device) {
    return Stream.concat(
            tunnel(links, device)
                .filter(_ -> v6)
                .flatMap(_ -> assignIfDifferent(disableIpv6Sysctl(device), "0")),
            bridge(links, device)
                .flatMap(_ -> notifySysctls(device))
                .flatMap(name -> assignIfDifferent(name, "1")))
        .toList();
  }

  private Stream<String> assignIfDifferent(String name, String value) {
    return values.getOrDefault(name, value).equals(value)
        ? Stream.of()
        : Stream.of(name + "=" + value);
  }

  private static Stream<IpCommandJsonObject> tunnel(
      List<IpCommandJsonObject> links, String device) {
    return links.stream()
        .filter(
            link -> link.is("ifname", device) && TUNNEL_KINDS.contains(IpJsonParser.kind(link)));
  }

  private static Stream<IpCommandJsonObject> bridge(
      List<IpCommandJsonObject> links, String device) {
    return links.stream()
        .filter(
            link -> link.is("ifname", device) && link.is("ifalias", IpCommandDriver.PODS_ALIAS));
  }

  private boolean isRouted(Cidr pods, String device) {
    return routes.stream()
        .filter(route -> route.is("dev", device) && route.is("table", "main"))
        .anyMatch(route -> route.cidr("dst", route.has("pref")).equals(pods));
  }

  /**
   * Returns the command that recreates the connected route for a pod CIDR as the kernel would. The
   * route is appended, so a foreign route to the same prefix stays in place.
   */
  private static String connectedRoute(Cidr pods, String device) {
    return "route append %s dev %s proto kernel %s"
        .formatted(pods, device, pods.isV6() ? "metric 256" : "scope link src " + pods.gateway());
  }
}
