// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.OverlayDevice;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the JSON output of {@code ip -j} and extracts the resources that Selvedge manages. */
final class IpJsonParser {
  private static final Path IPV6 = Path.of("/proc/sys/net/ipv6");
  private static final String PROTOCOL = "" + IpCommandBatch.PROTOCOL;
  private static final Pattern TABLE_NUMBER = Pattern.compile("[0-9]+");
  private static final int DEFAULT_METRIC_V6 = 1024;

  /**
   * Matches the tunnel endpoint or MPLS label of an encapsulating route. {@code ip} prints it with
   * the same key as the route's prefix, so it is renamed to {@code encap-dst}.
   */
  private static final Pattern ENCAP_DESTINATION =
      Pattern.compile("(\"encap\":\"\\w+\",(?:\"(?:id|src)\":[^,]*,){0,2})\"dst\":");

  /** Other attributes of an encapsulating route, such as {@code tos}, can also appear twice. */
  private static final JSON PARSER = JSON.std.without(JSON.Feature.FAIL_ON_DUPLICATE_MAP_KEYS);

  private IpJsonParser() {}

  /** Returns whether the kernel supports IPv6. */
  static boolean isIpv6Supported() {
    return Files.exists(IPV6);
  }

  static List<IpCommandJsonObject> objects(String json) throws IOException {
    if (json.isBlank()) {
      return List.of();
    }
    var renamed = ENCAP_DESTINATION.matcher(json).replaceAll("$1\"encap-dst\":");
    return PARSER.listFrom(renamed).stream().map(IpCommandJsonObject::of).toList();
  }

  /**
   * Returns the managed devices that are up and the addresses of all managed devices, from {@code
   * ip -j -d address show}.
   */
  static Stream<KernelIpResource> devices(List<IpCommandJsonObject> links) {
    return links.stream()
        .filter(IpJsonParser::isManaged)
        .flatMap(link -> {
          var name = link.text("ifname");
          if (kind(link).equals("vxlan")) {
            return Stream.of(OverlayDevice.BETWEEN_CLUSTERS, OverlayDevice.BETWEEN_CONNECTORS)
                .filter(each ->
                    each.name().equals(name) && isUp(link) && link.number("mtu") == each.mtu());
          }
          var device = Stream.<KernelIpResource>of(new KernelIpResource.FabricDevice(name));
          var addresses =
              addresses(link, Set.of("global", "host")).flatMap(entry -> address(entry, name));
          return Stream.concat(isUp(link) ? device : Stream.of(), addresses);
        });
  }

  /**
   * Returns the pod bridge, provided that it is up and each of its global addresses is the gateway
   * address of its prefix.
   */
  static Stream<KernelIpResource.PodBridge> podBridges(List<IpCommandJsonObject> links) {
    return links.stream()
        .filter(link -> link.is("ifalias", IpCommandDriver.PODS_ALIAS) && isUp(link))
        .flatMap(link -> {
          var cidrs = new TreeSet<Cidr>();
          for (var entry : globalAddresses(link).toList()) {
            var cidr = gatewayOf(entry);
            if (cidr == null) {
              return Stream.of();
            }
            cidrs.add(cidr);
          }
          return cidrs.isEmpty()
              ? Stream.of()
              : Stream.of(new KernelIpResource.PodBridge(link.text("ifname"), cidrs));
        });
  }

  /**
   * Returns whether a bridge with the planned name belongs to another network: it lacks Selvedge's
   * alias and has an address that is not a planned gateway.
   */
  static boolean isForeignBridge(List<IpCommandJsonObject> links, KernelIpResource.PodBridge pods) {
    return links.stream()
        .filter(link -> link.is("ifname", pods.name()))
        .filter(link -> !link.is("ifalias", IpCommandDriver.PODS_ALIAS))
        .flatMap(IpJsonParser::globalAddresses)
        .map(IpJsonParser::gatewayOf)
        .anyMatch(cidr -> cidr == null || !pods.podCidrs().contains(cidr));
  }

  private static @Nullable Cidr gatewayOf(IpCommandJsonObject entry) {
    var address = IpAddress.parse(entry.text("local"));
    var cidr = Cidr.of(address, (int) entry.number("prefixlen"));
    return cidr.gateway().equals(address) ? cidr : null;
  }

  /**
   * Returns the probe pod, the network namespace that answers health probes, if both ends of its
   * veth are up. Its pod CIDRs are read from the interface alias.
   */
  static Stream<KernelIpResource.ProbeNetns> probePods(List<IpCommandJsonObject> links) {
    return links.stream()
        .filter(link ->
            link.text("ifalias").startsWith(ProbePodNamespace.ALIAS_PREFIX)
                && link.list("flags").contains("LOWER_UP"))
        .map(link ->
            new KernelIpResource.ProbeNetns(
                link.text("master"),
                cidrs(link.text("ifalias").substring(ProbePodNamespace.ALIAS_PREFIX.length()))));
  }

  /**
   * The host end of a veth pair, named as the CNI bridge plugin names them.
   *
   * @param namespace the ID of the network namespace that contains the peer device
   * @param peerIndex the interface index of the peer device in that namespace
   */
  record Veth(String name, long namespace, long peerIndex) {}

  /**
   * Returns the veths that are up but not attached to any bridge. Veths with a global address are
   * excluded, because other CNI plugins create such routed veths on purpose.
   */
  static List<Veth> detachedVeths(List<IpCommandJsonObject> links) {
    return veths(links.stream().filter(link -> !link.has("master")));
  }

  /** Returns the veths that are attached to a bridge other than the given bridge. */
  static List<Veth> vethsOnOtherBridges(String bridge, List<IpCommandJsonObject> links) {
    return veths(links.stream().filter(link -> link.has("master") && !link.is("master", bridge)));
  }

  private static List<Veth> veths(Stream<IpCommandJsonObject> links) {
    return links
        .filter(link ->
            link.text("ifname").startsWith("veth")
                && link.has("link_netnsid")
                && link.list("flags").contains("LOWER_UP")
                && globalAddresses(link).findAny().isEmpty())
        .map(link ->
            new Veth(link.text("ifname"), link.number("link_netnsid"), link.number("link_index")))
        .toList();
  }

  /** Returns the names of network namespaces keyed by ID, from {@code ip -j netns list-id}. */
  static Map<Long, String> namespaces(List<IpCommandJsonObject> ids) {
    return ids.stream()
        .filter(each -> each.has("name"))
        .collect(
            Collectors.toMap(
                each -> each.number("nsid"), each -> each.text("name"), (one, _) -> one));
  }

  /** Returns the global addresses of the device with the given interface index. */
  static Stream<IpAddress> addressesOf(List<IpCommandJsonObject> links, long index) {
    return links.stream()
        .filter(link -> link.number("ifindex") == index)
        .flatMap(IpJsonParser::globalAddresses)
        .map(entry -> IpAddress.parse(entry.text("local")));
  }

  /**
   * Returns the global addresses of every bridge, such as {@code 10.42.1.1/24}, keyed by bridge
   * name.
   */
  static Map<String, List<String>> bridges(List<IpCommandJsonObject> links) {
    return links.stream()
        .filter(link -> kind(link).equals("bridge"))
        .collect(
            Collectors.toMap(
                link -> link.text("ifname"),
                link ->
                    globalAddresses(link)
                        .map(each ->
                            IpAddress.parse(each.text("local")) + "/" + each.number("prefixlen"))
                        .toList()));
  }

  private static Stream<IpCommandJsonObject> globalAddresses(IpCommandJsonObject link) {
    return addresses(link, Set.of("global"));
  }

  private static Stream<IpCommandJsonObject> addresses(
      IpCommandJsonObject link, Set<String> scopes) {
    return link.list("addr_info").stream()
        .map(IpCommandJsonObject::of)
        .filter(entry -> scopes.contains(entry.text("scope")));
  }

  private static SortedSet<Cidr> cidrs(String joined) {
    return Stream.of(joined.split(",", -1))
        .map(Cidr::parse)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the unicast and unreachable routes, from {@code ip -j -d route show table all}. */
  static Stream<Route> routes(List<IpCommandJsonObject> routes) {
    return routes.stream()
        .filter(route ->
            table(route) > 0 && Set.of("unicast", "unreachable").contains(route.text("type")))
        .map(IpJsonParser::route);
  }

  private static Route route(IpCommandJsonObject route) {
    boolean v6 = route.has("pref");
    long metric = route.number("metric");
    var encap = encapsulation(route);
    return new Route(
        route.cidr("dst", v6),
        table(route),
        metric < 0 || (v6 && metric == DEFAULT_METRIC_V6) ? 0 : metric,
        tos(route),
        route.is("type", "unicast") ? optional(route, "dev", name -> name) : null,
        optional(route, "gateway", IpAddress::parse),
        optional(route, "prefsrc", IpAddress::parse),
        mtu(route),
        optional(
            encap,
            "src",
            source ->
                new KernelIpResource.Encapsulation(
                    IpAddress.parse(source), IpAddress.parse(outerDestination(route)))));
  }

  /** Returns the table of a route or rule, or 0 if it has none or the host has named it. */
  private static int table(IpCommandJsonObject entry) {
    var table = entry.text("table");
    return table.equals("main")
        ? KernelIpResource.MAIN_TABLE
        : TABLE_NUMBER.matcher(table).matches() ? Integer.parseUnsignedInt(table) : 0;
  }

  private static int tos(IpCommandJsonObject entry) {
    return (int) Math.max(0, entry.number("tos"));
  }

  private static <T> @Nullable T optional(
      IpCommandJsonObject object, String name, Function<String, T> parser) {
    return object.has(name) ? parser.apply(object.text(name)) : null;
  }

  /** Returns the encapsulation of a route. Newer versions of ip(8) print it as an object. */
  private static IpCommandJsonObject encapsulation(IpCommandJsonObject route) {
    return route.fields().get("encap") instanceof String ? route : route.object("encap");
  }

  private static String outerDestination(IpCommandJsonObject route) {
    return encapsulation(route).text(route.has("encap-dst") ? "encap-dst" : "dst");
  }

  /** Returns the managed routing rules, from {@code ip -j -d rule show} for one address family. */
  static Stream<KernelIpResource> rules(List<IpCommandJsonObject> rules, boolean v6) {
    return Stream.concat(
        rules.stream()
            .filter(IpJsonParser::isManagedRule)
            .filter(rule -> table(rule) > 0 || rule.is("action", "unreachable"))
            .map(rule -> rule(rule, v6)),
        new ForeignIpRuleBypassPlanner(rules, v6).precedences());
  }

  static boolean isManagedRule(IpCommandJsonObject rule) {
    return rule.is("protocol", PROTOCOL);
  }

  private static Rule rule(IpCommandJsonObject rule, boolean v6) {
    return new Rule(
        v6,
        rule.is("src", "all") ? null : rule.cidr("src", v6),
        rule.has("dst") ? rule.cidr("dst", v6) : null,
        optional(rule, "iif", name -> name),
        optional(rule, "oif", name -> name),
        tos(rule),
        rule.has("ipproto"),
        table(rule),
        rule.has("suppress_prefixlen"),
        (int) rule.number("priority"));
  }

  /**
   * Returns, in ip(8) syntax, the foreign routes that take precedence over a managed route for all
   * or part of its prefix.
   *
   * @param routes the output of {@code ip -j route show table 219} for one address family
   */
  static List<String> overridingRoutes(List<IpCommandJsonObject> routes, boolean v6) {
    var managed =
        routes.stream()
            .filter(route -> route.is("protocol", PROTOCOL))
            .map(route -> RoutePrecedence.of(route, v6))
            .toList();
    var foreign = new TreeMap<Cidr, String>();
    for (var route : routes) {
      var other = RoutePrecedence.of(route, v6);
      if (!route.is("protocol", PROTOCOL) && managed.stream().anyMatch(other::precedes)) {
        var device = route.text("dev"); // empty for blackhole and multipath routes
        foreign.put(
            other.to,
            device.isEmpty()
                ? "" + other.to
                : other.to + " dev " + TextFormatting.shellWord(device));
      }
    }
    return List.copyOf(foreign.values());
  }

  /**
   * The attributes by which the kernel selects a route: the longest prefix wins, and the lower
   * metric breaks a tie.
   */
  private record RoutePrecedence(Cidr to, long metric) {
    static RoutePrecedence of(IpCommandJsonObject route, boolean v6) {
      return new RoutePrecedence(route.cidr("dst", v6), route.number("metric"));
    }

    /**
     * Returns whether this route takes precedence over another route for some of that route's
     * destinations.
     */
    boolean precedes(RoutePrecedence other) {
      return other.to.contains(to) && (!other.to.equals(to) || metric < other.metric);
    }
  }

  private static int mtu(IpCommandJsonObject route) {
    return route.list("metrics").stream()
        .map(IpCommandJsonObject::of)
        .filter(metric -> metric.has("mtu"))
        .mapToInt(metric -> (int) metric.number("mtu"))
        .findFirst()
        .orElse(0);
  }

  static boolean isUp(IpCommandJsonObject link) {
    return hasFlag(link, "UP");
  }

  static boolean hasFlag(IpCommandJsonObject link, String flag) {
    return link.list("flags").contains(flag);
  }

  /**
   * Returns whether a link is up but its bridge port is disabled, so that the bridge forwards none
   * of its traffic.
   */
  static boolean isDisabledPort(IpCommandJsonObject link) {
    return link.is("operstate", "UP")
        && link.object("linkinfo").object("info_slave_data").is("state", "disabled");
  }

  static boolean hasLinkLocal(IpCommandJsonObject link) {
    return addresses(link, Set.of("link")).anyMatch(entry -> entry.is("family", "inet6"));
  }

  static String kind(IpCommandJsonObject link) {
    return link.object("linkinfo").text("info_kind");
  }

  private static boolean isManaged(IpCommandJsonObject link) {
    return link.is("ifalias", IpCommandBatch.ALIAS);
  }

  private static Stream<KernelIpResource> address(IpCommandJsonObject entry, String device) {
    var address = IpAddress.parse(entry.text("local"));
    return entry.number("prefixlen") == address.bits()
        ? Stream.of(new KernelIpResource.Address(address, device))
        : Stream.of();
  }
}
