// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import io.selvedge.plan.UnderlayPrefixesAndRoutes.Router;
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
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

  /** The flags RTF_REJECT, RTF_LOCAL and RTF_ANYCAST from linux/ipv6_route.h. */
  private static final int NOT_FORWARDING = 0x0200 | 0x80000000 | 0x00100000;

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
    var routes = routes();
    var prefixes = onLink(routes, managedDevices);
    for (var device : devices()) {
      for (var each : device.getInterfaceAddresses()) {
        var address = IpAddress.of(each.getAddress());
        int length = each.getNetworkPrefixLength();
        if (address.isRoutable() && length < address.bits()) {
          prefixes.add(Cidr.of(address, length));
        }
      }
    }
    var routers = new TreeMap<>(hostRoutes(routes, managedDevices));
    // Of several routes to a prefix, the kernel lists the best one first.
    for (var route : routes.reversed()) {
      if (route.router() != null && !route.isDefault()) {
        routers.put(route.to(), new Router(route.router(), route.device()));
      }
    }
    return new UnderlayPrefixesAndRoutes(prefixes, routers);
  }

  /**
   * Returns the default routes whose interfaces are up and have a usable address. Within each IP
   * family, the route with the lowest metric comes first.
   */
  public List<Uplink> uplinks() throws IOException {
    var uplinks = new ArrayList<Uplink>();
    var unstableAddresses = unstableAddresses();
    var defaults =
        routes().stream()
            .filter(KernelRoute::isDefault)
            .sorted(
                Comparator.comparing((KernelRoute route) -> route.to().isV6())
                    .thenComparingLong(KernelRoute::metric));
    for (var route : defaults.toList()) {
      var device =
          managedDevices.contains(route.device())
              ? null
              : NetworkInterface.getByName(route.device());
      if (device != null && device.isUp()) {
        var router = route.router();
        device
            .inetAddresses()
            .map(IpAddress::of)
            .filter(address ->
                address.isV6() == route.to().isV6()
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

  /** A route of the host. The router is null if the prefix is on the link. */
  record KernelRoute(Cidr to, String device, @Nullable IpAddress router, long metric) {
    boolean isDefault() {
      return to.length() == 0;
    }

    boolean isHostRoute() {
      return to.length() == to.base().bits();
    }
  }

  private static List<KernelRoute> routes() throws IOException {
    return parse(
        Files.readAllLines(ROUTES),
        Files.exists(ROUTES_IPV6) ? Files.readAllLines(ROUTES_IPV6) : List.of());
  }

  /** Parses the routes that forward packets, except for Selvedge's own uplink routes. */
  static List<KernelRoute> parse(List<String> ipv4, List<String> ipv6) {
    var routes = new ArrayList<KernelRoute>();
    for (var line : ipv4) {
      var field = line.split("\t", -1);
      if (field.length > MASK && !field[0].equals("Iface") && !field[0].equals("*")) {
        int length = Integer.bitCount(Integer.parseUnsignedInt(field[MASK], 16));
        var router = field[GATEWAY].matches("0+") ? null : address(field[GATEWAY]);
        routes.add(
            new KernelRoute(
                Cidr.of(address(field[DESTINATION]), length),
                field[0],
                router,
                Long.parseLong(field[METRIC])));
      }
    }
    for (var line : ipv6) {
      var field = line.split(" +", -1);
      if (field.length > DEVICE
          && (Integer.parseUnsignedInt(field[FLAGS], 16) & NOT_FORWARDING) == 0) {
        var to = Cidr.of(addressOfIpv6(field[0]), Integer.parseInt(field[PREFIX_LENGTH], 16));
        var router = field[NEXT_HOP].matches("0+") ? null : addressOfIpv6(field[NEXT_HOP]);
        long metric = Long.parseLong(field[METRIC_IPV6], 16);
        if (metric != HostNetworkSettings.UPLINK_METRIC) {
          routes.add(new KernelRoute(to, field[DEVICE], router, metric));
        }
      }
    }
    return routes;
  }

  /**
   * Returns the routes to single addresses that have no gateway, with the address itself as the
   * next hop. Calico routes a tunnel address in this way if the address is borrowed from another
   * node's block. Routes to Calico's local pods are omitted, because they change frequently.
   */
  static Map<Cidr, Router> hostRoutes(List<KernelRoute> routes, Set<String> managedDevices) {
    var routers = new TreeMap<Cidr, Router>();
    direct(routes, managedDevices)
        .filter(route -> route.isHostRoute() && !route.device().startsWith("cali"))
        .forEach(route ->
            routers.putIfAbsent(route.to(), new Router(route.to().base(), route.device())));
    return routers;
  }

  private static IpAddress addressOfIpv6(String hex) {
    return IpAddress.of(HexFormat.of().parseHex(hex));
  }

  /** Returns the prefixes of the on-link routes to networks. */
  static SortedSet<Cidr> onLink(List<KernelRoute> routes, Set<String> managedDevices) {
    return direct(routes, managedDevices)
        .filter(route -> !route.isHostRoute())
        .map(KernelRoute::to)
        .filter(to -> to.isV6() ? to.base().isRoutable() : to.base().toBigInteger().signum() != 0)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Stream<KernelRoute> direct(List<KernelRoute> routes, Set<String> managedDevices) {
    return routes.stream()
        .filter(route -> route.router() == null && !managedDevices.contains(route.device()));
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
    return devices().stream()
        .flatMap(NetworkInterface::inetAddresses)
        .map(IpAddress::of)
        .distinct()
        .sorted()
        .toList();
  }

  private List<NetworkInterface> devices() throws SocketException {
    var devices = new ArrayList<NetworkInterface>();
    for (var device : NetworkInterface.networkInterfaces().toList()) {
      if (device.isUp() && !device.isLoopback() && !managedDevices.contains(device.getName())) {
        devices.add(device);
      }
    }
    return devices;
  }
}
