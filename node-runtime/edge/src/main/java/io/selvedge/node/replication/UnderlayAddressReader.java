// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import io.selvedge.plan.Uplink;
import java.io.IOException;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the host's underlay addresses, prefixes and routes, excluding the interfaces that Selvedge
 * created.
 */
public final class UnderlayAddressReader {
  /**
   * The IPv4 routes of the main routing table (see proc(5)). The constants below describe its
   * columns.
   */
  private static final Path ROUTES = Path.of("/proc/net/route");

  private static final String NONE = "00000000";

  private static final int DESTINATION = 1;
  private static final int GATEWAY = 2;
  private static final int METRIC = 6;
  private static final int MASK = 7;

  /** The IPv6 routes of all routing tables, with all numbers in hexadecimal. */
  private static final Path ROUTES_IPV6 = Path.of("/proc/net/ipv6_route");

  private static final int PREFIX_LENGTH = 1;
  private static final int NEXT_HOP = 4;
  private static final int METRIC_IPV6 = 5;
  private static final int FLAGS = 8;
  private static final int DEVICE = 9;

  /** The flags RTF_REJECT and RTF_LOCAL from linux/ipv6_route.h. */
  private static final int REJECT_OR_LOCAL = 0x0200 | 0x80000000;

  /** The flag RTF_ANYCAST from linux/ipv6_route.h. */
  private static final int ANYCAST = 0x00100000;

  private static final Path ADDRESSES_IPV6 = Path.of("/proc/net/if_inet6");
  private static final int ADDRESS_FLAGS = 4;

  /**
   * The flags IFA_F_TEMPORARY, IFA_F_DADFAILED, IFA_F_DEPRECATED and IFA_F_TENTATIVE from
   * linux/if_addr.h.
   */
  private static final int UNSTABLE_FLAGS = 0x01 | 0x08 | 0x20 | 0x40;

  private final Set<String> managedDevices;

  private UnderlayAddressReader(Set<String> managedDevices) {
    this.managedDevices = Set.copyOf(managedDevices);
  }

  public static UnderlayAddressReader of(NodeSettings settings) {
    return new UnderlayAddressReader(settings.managedDevices());
  }

  /**
   * Returns the host's networks: the prefixes of its addresses, and on-link routes such as those of
   * a VPN. Single-address prefixes are excluded.
   */
  public UnderlayPrefixesAndRoutes prefixes() throws IOException {
    var routes = Files.readAllLines(ROUTES);
    var routesOfIpv6 = routesOfIpv6();
    var prefixes = onLink(routes, managedDevices);
    prefixes.addAll(onLinkOfIpv6(routesOfIpv6, managedDevices));
    for (var device : NetworkInterface.networkInterfaces().toList()) {
      if (device.isUp() && !device.isLoopback() && !managedDevices.contains(device.getName())) {
        for (var each : device.getInterfaceAddresses()) {
          var address = IpAddress.of(each.getAddress().getAddress());
          int length = each.getNetworkPrefixLength();
          if (address.isRoutable() && length < address.bits()) {
            prefixes.add(Cidr.of(address, length));
          }
        }
      }
    }
    var routers = new TreeMap<>(hostRoutes(routes, routesOfIpv6, managedDevices));
    routers.putAll(routers(routes, routesOfIpv6));
    return new UnderlayPrefixesAndRoutes(prefixes, routers);
  }

  /**
   * Returns the default routes whose interfaces are up and have a usable address. Within each IP
   * family, the route with the lowest metric comes first.
   */
  public List<Uplink> uplinks() throws IOException {
    var uplinks = new ArrayList<Uplink>();
    var unstableAddresses = unstableAddresses();
    for (var route : defaults(Files.readAllLines(ROUTES), routesOfIpv6())) {
      var device =
          managedDevices.contains(route.device())
              ? null
              : NetworkInterface.getByName(route.device());
      if (device != null && device.isUp()) {
        var router = route.router();
        device
            .inetAddresses()
            .map(inet -> IpAddress.of(inet.getAddress()))
            .filter(address ->
                address.isV6() == route.v6()
                    && address.isRoutable()
                    && !unstableAddresses.contains(address))
            .min(
                Comparator.comparing((IpAddress address) ->
                        router == null
                            || !Cidr.of(address, address.isV6() ? 64 : 24).contains(router))
                    .thenComparing(Comparator.naturalOrder()))
            .filter(address -> uplinks.stream().noneMatch(known -> known.address().equals(address)))
            .ifPresent(address -> uplinks.add(new Uplink(route.device(), address, router)));
      }
    }
    return uplinks;
  }

  /** Returns the IPv6 addresses that are unsuitable as a long-lived source address. */
  private static Set<IpAddress> unstableAddresses() throws IOException {
    return Files.notExists(ADDRESSES_IPV6)
        ? Set.of()
        : Files.readAllLines(ADDRESSES_IPV6).stream()
            .map(line -> line.split(" +", -1))
            .filter(field -> (Integer.parseInt(field[ADDRESS_FLAGS], 16) & UNSTABLE_FLAGS) != 0)
            .map(field -> addressOfIpv6(field[0]))
            .collect(Collectors.toSet());
  }

  record DefaultRoute(boolean v6, long metric, String device, @Nullable IpAddress router) {}

  static List<DefaultRoute> defaults(List<String> routes, List<String> routesOfIpv6) {
    var all = new ArrayList<DefaultRoute>();
    for (var line : routes) {
      var field = line.split("\t", -1);
      if (field.length > MASK && field[MASK].equals(NONE) && !field[0].equals("*")) {
        all.add(
            new DefaultRoute(
                false,
                Long.parseLong(field[METRIC]),
                field[0],
                field[GATEWAY].equals(NONE) ? null : address(field[GATEWAY])));
      }
    }
    for (var line : routesOfIpv6) {
      var field = line.split(" +", -1);
      if (field.length > DEVICE
          && field[PREFIX_LENGTH].equals("00")
          && !isUplinkRoute(field)
          && (Integer.parseUnsignedInt(field[FLAGS], 16) & REJECT_OR_LOCAL) == 0) {
        all.add(
            new DefaultRoute(
                true,
                Long.parseLong(field[METRIC_IPV6], 16),
                field[DEVICE],
                field[NEXT_HOP].matches("0+") ? null : addressOfIpv6(field[NEXT_HOP])));
      }
    }

    all.sort(Comparator.comparing(DefaultRoute::v6).thenComparingLong(DefaultRoute::metric));
    return all;
  }

  private static List<String> routesOfIpv6() throws IOException {
    return Files.exists(ROUTES_IPV6) ? Files.readAllLines(ROUTES_IPV6) : List.of();
  }

  /**
   * Returns the gateway for each routed prefix except the default routes. Of several routes to a
   * prefix the first is used, because the kernel lists the best route first.
   */
  static SortedMap<Cidr, UnderlayPrefixesAndRoutes.Router> routers(
      List<String> routes, List<String> routesOfIpv6) {
    var routers = new TreeMap<Cidr, UnderlayPrefixesAndRoutes.Router>();
    for (var line : routes.subList(1, routes.size())) {
      var field = line.split("\t", -1);
      if (field.length > MASK && !field[GATEWAY].equals(NONE)) {
        int length = Integer.bitCount(Integer.parseUnsignedInt(field[MASK], 16));
        routers.putIfAbsent(
            Cidr.of(address(field[DESTINATION]), length),
            new UnderlayPrefixesAndRoutes.Router(address(field[GATEWAY]), field[0]));
      }
    }
    for (var line : routesOfIpv6) {
      var field = line.split(" +", -1);
      if (field.length > DEVICE
          && field[NEXT_HOP].chars().anyMatch(digit -> digit != '0')
          && !isUplinkRoute(field)) {
        routers.putIfAbsent(
            Cidr.of(addressOfIpv6(field[0]), Integer.parseInt(field[PREFIX_LENGTH], 16)),
            new UnderlayPrefixesAndRoutes.Router(addressOfIpv6(field[NEXT_HOP]), field[DEVICE]));
      }
    }
    routers.keySet().removeIf(prefix -> prefix.length() == 0);
    return routers;
  }

  /**
   * Returns the routes to single addresses that have no gateway, with the address itself as the
   * next hop. Calico routes a tunnel address in this way if the address is borrowed from another
   * node's block. Routes to Calico's local pods are omitted, because they change frequently.
   */
  static Map<Cidr, UnderlayPrefixesAndRoutes.Router> hostRoutes(
      List<String> routes, List<String> routesOfIpv6, Set<String> managedDevices) {
    var found = new ArrayList<UnderlayPrefixesAndRoutes.Router>();
    for (var line : routes) {
      var field = line.split("\t", -1);
      if (field.length > MASK
          && field[GATEWAY].equals(NONE)
          && field[MASK].equals("FFFFFFFF")
          && !field[0].equals("*")) {
        found.add(new UnderlayPrefixesAndRoutes.Router(address(field[DESTINATION]), field[0]));
      }
    }
    for (var line : routesOfIpv6) {
      var field = line.split(" +", -1);
      if (field.length > DEVICE
          && field[PREFIX_LENGTH].equals("80")
          && field[NEXT_HOP].matches("0+")
          && !isUplinkRoute(field)
          && (Integer.parseUnsignedInt(field[FLAGS], 16) & (REJECT_OR_LOCAL | ANYCAST)) == 0) {
        found.add(new UnderlayPrefixesAndRoutes.Router(addressOfIpv6(field[0]), field[DEVICE]));
      }
    }
    var routers = new TreeMap<Cidr, UnderlayPrefixesAndRoutes.Router>();
    found.stream()
        .filter(each -> !managedDevices.contains(each.device()))
        .filter(each -> !each.device().startsWith("cali"))
        .forEach(each -> routers.putIfAbsent(each.address().asCidr(), each));
    return routers;
  }

  /**
   * Returns whether an IPv6 route is one of Selvedge's uplink routes, which the kernel lists
   * together with the host's routes.
   */
  private static boolean isUplinkRoute(String[] route) {
    return Long.parseLong(route[METRIC_IPV6], 16) == HostNetworkSettings.UPLINK_METRIC;
  }

  private static IpAddress addressOfIpv6(String hex) {
    return IpAddress.of(HexFormat.of().parseHex(hex));
  }

  /** Returns the prefixes of the IPv4 on-link routes, excluding unreachable routes. */
  static SortedSet<Cidr> onLink(List<String> routes, Set<String> managedDevices) {
    var prefixes = new TreeSet<Cidr>();
    for (var line : routes) {
      var field = line.split("\t", -1);
      if (field.length > MASK
          && field[GATEWAY].equals(NONE)
          && !field[DESTINATION].equals(NONE)
          && !field[0].equals("*")
          && !managedDevices.contains(field[0])) {
        int length = Integer.bitCount(Integer.parseUnsignedInt(field[MASK], 16));
        if (length < Integer.SIZE) {
          prefixes.add(Cidr.of(address(field[DESTINATION]), length));
        }
      }
    }
    return prefixes;
  }

  static SortedSet<Cidr> onLinkOfIpv6(List<String> routes, Set<String> managedDevices) {
    var prefixes = new TreeSet<Cidr>();
    for (var line : routes) {
      var field = line.split(" +", -1);
      if (field.length > DEVICE
          && field[NEXT_HOP].chars().allMatch(digit -> digit == '0')
          && !isUplinkRoute(field)
          && (Integer.parseUnsignedInt(field[FLAGS], 16) & REJECT_OR_LOCAL) == 0
          && !managedDevices.contains(field[DEVICE])) {
        int length = Integer.parseInt(field[PREFIX_LENGTH], 16);
        var address = addressOfIpv6(field[0]);
        if (length > 0 && length < address.bits() && address.isRoutable()) {
          prefixes.add(Cidr.of(address, length));
        }
      }
    }
    return prefixes;
  }

  /**
   * Parses an IPv4 address from {@code /proc/net/route}, where the kernel prints it as a
   * hexadecimal integer in host byte order.
   */
  private static IpAddress address(String hex) {
    int number = Integer.parseUnsignedInt(hex, 16);
    var bytes = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
    return IpAddress.of(bytes.putInt(number).array());
  }

  /** Returns the host's current underlay addresses in sorted order. */
  List<IpAddress> addresses() throws SocketException {
    var addresses = new TreeSet<IpAddress>();
    for (var device : NetworkInterface.networkInterfaces().toList()) {
      if (device.isUp() && !device.isLoopback() && !managedDevices.contains(device.getName())) {
        device.inetAddresses().map(inet -> IpAddress.of(inet.getAddress())).forEach(addresses::add);
      }
    }
    return List.copyOf(addresses);
  }
}
