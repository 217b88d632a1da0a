// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Translates a diff of IP resources into {@code ip -batch} lines, ordered so that dependencies are
 * created first. Routing rules are grouped by address family, because ip(8) takes the family only
 * from its command-line options.
 *
 * @param devices the lines that create devices, which run before all other lines
 * @param first the lines that run before the routing rules
 * @param last the lines that run after the routing rules
 * @param overlay the lines that need the overlay device
 * @param sysctls the sysctl assignments, as {@code name=value}
 */
record IpCommandBatch(
    List<String> devices,
    List<String> first,
    List<String> rules4,
    List<String> rules6,
    List<String> last,
    List<String> overlay,
    List<String> sysctls) {
  /** The routing protocol number that marks kernel routes and rules as managed by Selvedge. */
  static final int PROTOCOL = 83;

  /** The argument that marks a route or rule with {@link #PROTOCOL}. */
  static final String OWNER = " protocol " + PROTOCOL;

  /** The interface alias that marks a device as managed by Selvedge. */
  static final String ALIAS = "selvedge";

  /**
   * Builds the batch for a diff. A bridge or route that an addition replaces is not deleted.
   *
   * @param bridges the global addresses of all existing bridges, managed or not, keyed by bridge
   *     name
   */
  static IpCommandBatch of(
      HostResourceDiff<KernelIpResource> diff, Map<String, List<String>> bridges) {
    var batch =
        new IpCommandBatch(
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>());
    diff.added(KernelIpResource.class).stream()
        .sorted(Comparator.comparingInt(IpCommandBatch::creationOrder))
        .forEach(resource -> batch.add(resource, bridges));
    var replacedRoutes =
        diff.added(Route.class).stream()
            .filter(route -> route.table() != KernelIpResource.MAIN_TABLE)
            .map(Route::identity)
            .collect(Collectors.toSet());
    boolean replacesBridge = !diff.added(KernelIpResource.PodBridge.class).isEmpty();
    diff.removed(KernelIpResource.class).stream()
        .sorted(Comparator.comparingInt(IpCommandBatch::creationOrder).reversed())
        .forEach(resource -> {
          switch (resource) {
            case Route route when replacedRoutes.contains(route.identity()) -> {}
            case KernelIpResource.PodBridge _ when replacesBridge -> {}
            case KernelIpResource.PodBridge(var name, _) when handsOverToOtherCni(diff) ->
                batch.first.add("link set dev " + name + " alias \"\"");
            default -> batch.remove(resource);
          }
        });
    return batch;
  }

  /**
   * Returns whether the diff hands the pods over to another CNI plugin, in which case the addresses
   * of the pod bridge must stay.
   */
  private static boolean handsOverToOtherCni(HostResourceDiff<KernelIpResource> diff) {
    return diff.added(Rule.class).stream()
        .anyMatch(rule -> rule.table() == HostNetworkSettings.EDGE_TABLE);
  }

  private static int creationOrder(KernelIpResource resource) {
    return switch (resource) {
      case Route route -> route.failsClosed() ? 0 : 3;
      case KernelIpResource.FabricDevice _, KernelIpResource.OverlayDevice _ -> 1;
      case KernelIpResource.Address _,
          KernelIpResource.PodBridge _,
          KernelIpResource.ProbeNetns _ ->
          2;
      case Rule _,
          KernelIpResource.ForeignRuleBypass _,
          KernelIpResource.DeviceForwarding _,
          KernelIpResource.Sysctl _ ->
          4;
    };
  }

  private void add(KernelIpResource resource, Map<String, List<String>> bridges) {
    switch (resource) {
      case KernelIpResource.FabricDevice(var name) -> {
        if (!bridges.containsKey(name)) {
          devices.add("link add dev " + name + " type bridge");
        }
        first.add("link set dev " + name + " alias " + ALIAS + " up");
      }
      case KernelIpResource.Address(var address, var device) -> {
        // A link-local address gets host scope, so that it answers requests but is never
        // chosen as a source address.
        var flags = address.isV6() ? " nodad" : address.isRoutable() ? "" : " scope host";
        first.add("address add " + address.asCidr() + " dev " + device + flags);
      }
      case KernelIpResource.PodBridge(var name, var podCidrs) -> {
        if (!bridges.containsKey(name)) {
          devices.add(
              "link add dev %s address %s type bridge"
                  .formatted(name, mac(podCidrs.first().gateway())));
        }
        var gateways =
            podCidrs.stream()
                .map(cidr -> "%s/%d".formatted(cidr.gateway(), cidr.length()))
                .toList();
        // Leave the gateway addresses in place, because deleting an address also deletes
        // the route to its pods.
        bridges.getOrDefault(name, List.of()).stream()
            .filter(address -> !gateways.contains(address))
            .forEach(address -> first.add("address del %s dev %s".formatted(address, name)));
        for (var address : gateways) {
          var nodad = address.contains(":") ? " nodad" : "";
          first.add("address replace %s dev %s%s".formatted(address, name, nodad));
        }
        first.add("link set dev " + name + " alias " + IpCommandDriver.PODS_ALIAS + " up");
      }
      // These need more than one batch line; see ProbePodNamespace and
      // ForeignIpRuleBypassPlanner.
      case KernelIpResource.ProbeNetns _, KernelIpResource.ForeignRuleBypass _ -> {}
      case Rule rule -> changeRule("add", rule);
      case Route route -> addRoute(route);
      // IpCommandDriver creates the device separately, to explain a failure.
      case KernelIpResource.OverlayDevice _ -> {}
      case KernelIpResource.DeviceForwarding(var device) ->
          ForwardingSysctls.settings(device)
              .forEach((name, value) -> sysctls.add(name + "=" + value));
      case KernelIpResource.Sysctl(var name, var value) -> sysctls.add(name + "=" + value);
    }
  }

  private void remove(KernelIpResource resource) {
    switch (resource) {
      case KernelIpResource.FabricDevice(var name) -> last.add("link del dev " + name);
      case KernelIpResource.Address(var address, var device) ->
          last.add("address del " + address.asCidr() + " dev " + device);
      // When a node loses its pod CIDR, its pods still exist, so flush the addresses but do
      // not delete the bridge.
      case KernelIpResource.PodBridge(var name, _) ->
          last.add("address flush dev " + name + " scope global");
      case KernelIpResource.ProbeNetns _, KernelIpResource.ForeignRuleBypass _ -> {}
      case Rule rule -> changeRule("del", rule);
      case Route route -> last.add("route del " + route.selector() + OWNER);
      case KernelIpResource.OverlayDevice device -> last.add("link del dev " + device.name());
      // A sysctl always has a value, so it can be overwritten but not removed.
      case KernelIpResource.DeviceForwarding _, KernelIpResource.Sysctl _ -> {}
    }
  }

  /**
   * Derives a stable, locally administered MAC address for the pod bridge from its gateway address.
   * Without a fixed address, the bridge uses the MAC address of one of its ports and changes it
   * when that pod exits, which the other pods notice only after a delay.
   */
  private static String mac(IpAddress gateway) {
    var bytes = gateway.bytes().toArray();
    return "02:53:" + HexFormat.ofDelimiter(":").formatHex(bytes, bytes.length - 4, bytes.length);
  }

  private void addRoute(Route route) {
    if (route.table() == KernelIpResource.MAIN_TABLE) {
      // Other programs share the main table, so a conflict must fail instead of replacing.
      first.add("route add " + route.arguments() + OWNER);
    } else {
      (route.encapsulation() == null ? last : overlay)
          .add("route replace " + route.arguments() + OWNER);
    }
  }

  private void changeRule(String verb, Rule rule) {
    (rule.v6() ? rules6 : rules4).add("rule " + verb + rule.arguments() + OWNER);
  }
}
