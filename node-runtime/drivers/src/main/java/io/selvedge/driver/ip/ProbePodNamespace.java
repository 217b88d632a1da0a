// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.KernelIpResource.ProbeNetns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Manages a node's "probe pod", a network namespace without containers that is used for health
 * probes. Like the namespace of a real pod, it is connected to the CNI bridge by a veth pair.
 *
 * <p>As the last step of creation, the pod CIDRs are written to the veth's alias. A missing alias
 * therefore identifies a partially created namespace, which is then recreated.
 */
public record ProbePodNamespace(CommandRunner commands, String name) {
  static final String ALIAS_PREFIX = "selvedge-probe:";
  public static final String VETH_NAME = "selvedge-probe";

  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;
  private static final int RTA_DST = 1;

  /** The offset of a route's prefix length in the header of its netlink message. */
  private static final int DST_LEN_OFFSET = 17;

  /** Returns a command runner that runs programs inside the probe pod's network namespace. */
  public CommandRunner inside() {
    return commands.inNamespace(path());
  }

  private Path path() {
    return Path.of("/run/netns", name);
  }

  /**
   * Returns whether the network namespace for health probes still has its routes. The routes also
   * prove that its addresses exist, because deleting an address deletes its routes. This must be
   * polled, because the host receives no kernel events from inside the namespace.
   */
  boolean isIntact(ProbeNetns pod) throws IOException {
    Set<Cidr> routed;
    try {
      routed = inside().call(ProbePodNamespace::routes);
    } catch (Netlink.NamespaceException missing) {
      return false;
    }
    return pod.podCidrs().stream()
        .allMatch(cidr -> routed.contains(cidr) && routed.contains(Cidr.of(cidr.base(), 0)));
  }

  /** Returns the destinations of all IP routes in the namespace of the calling thread. */
  private static Set<Cidr> routes() throws IOException {
    var routes = new HashSet<Cidr>();
    int header = RoutingEventParser.ROUTE_HEADER_BYTES;
    try (var netlink = Netlink.routing()) {
      netlink.execute(
          new NetlinkRequest()
              .message(RoutingEventParser.GET_ROUTE, NetlinkRequest.DUMP, 0, 0)
              .extendHeader(new byte[header]),
          route -> {
            if (route.family() == AF_INET || route.family() == AF_INET6) {
              // A default route has no destination attribute.
              var base = route.skip(header).get(RTA_DST).bytes();
              base = Arrays.copyOf(base, route.family() == AF_INET ? 4 : 16);
              int length = Byte.toUnsignedInt(route.header().get(DST_LEN_OFFSET));
              routes.add(Cidr.of(IpAddress.of(base), length));
            }
          });
    }
    return routes;
  }

  /**
   * Creates the probe pod, and replaces any remains of an earlier one.
   *
   * @param hasVeth whether the host has the probe pod's veth
   */
  void create(ProbeNetns pod, boolean hasVeth) throws IOException {
    if (hasVeth || Files.exists(path())) {
      remove();
    }
    batch(
        List.of("ip", "-batch", "-"),
        "netns add " + name,
        "link add dev %s type veth peer name eth0 netns %s".formatted(VETH_NAME, name),
        "link set dev %s master %s up".formatted(VETH_NAME, pod.bridge()));
    var lines = new ArrayList<>(List.of("link set dev lo up", "link set dev eth0 up"));
    for (var cidr : pod.podCidrs().reversed()) {
      var address = Objects.requireNonNull(cidr.probeAddress());
      lines.add(
          "address add %s/%d dev eth0%s"
              .formatted(address, cidr.length(), cidr.isV6() ? " nodad" : ""));
      lines.add(
          "route replace default via "
              + cidr.gateway()); // The CIDRs are iterated in reverse, so the first
      // CIDR of each family sets the final default route.
    }
    batch(List.of("ip", "-n", name, "-batch", "-"), lines.toArray(String[]::new));
    var cidrs = TextFormatting.join(",", pod.podCidrs());
    batch(
        List.of("ip", "-batch", "-"),
        "link set dev " + VETH_NAME + " alias " + ALIAS_PREFIX + cidrs);
  }

  /** Deletes the probe pod's veth and network namespace, if they exist. */
  public void remove() throws IOException {
    commands.attempt("ip", "link", "del", "dev", VETH_NAME);
    commands.attempt("ip", "netns", "del", name);
  }

  private void batch(List<String> command, String... lines) throws IOException {
    commands.run(String.join("\n", lines) + "\n", command.toArray(String[]::new));
  }
}
