// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.KernelReadCache;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Problem;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the kernel's network devices, addresses, routes, routing rules and sysctls through
 * ip(8) and sysctl(8).
 *
 * <p>The sysctls passed to the constructor are reported with their current values, regardless of
 * which program set them. A sysctl that is removed from the plan retains its value. A sysctl of a
 * device that does not exist yet is not reported, and writing it fails until the device exists;
 * sysctls are written last so that such a failure does not block other changes.
 */
public final class IpCommandDriver implements HostConfigDriver<KernelIpResource> {
  /** The interface alias that marks the pod bridge as fully configured by Selvedge. */
  public static final String PODS_ALIAS = "selvedge-pods";

  /**
   * The {@code ip -batch} commands that read the current state. Each command prints one line of
   * JSON. The rule listing covers IPv4 only.
   */
  private static final String LIST_COMMANDS =
      """
      address show
      route show table all proto %d
      rule show
      route show table all proto kernel type unicast
      """
          .formatted(IpCommandBatch.PROTOCOL);

  private static final String FORWARDING_V6 = "net.ipv6.conf.all.forwarding";

  /** The maximum number of batch lines to quote in an error message. */
  private static final int MAX_QUOTED_LINES = 20;

  private final CommandRunner commands;
  private final SortedSet<String> sysctls;
  private final SortedSet<String> forwarders;
  private final ProbePodNamespace probe;

  /** The pod bridges found by the last call to {@link #observe}. */
  private List<KernelIpResource.PodBridge> bridges = List.of();

  private List<IpCommandJsonObject> observedLinks = List.of();
  private int routeCount;
  private final KernelReadCache<KernelStateListing> listings;
  private final KernelReadCache<Optional<Problem>> foreignRoutes;

  /**
   * The state that the kernel announces when it changes, unlike sysctls and the state of other
   * network namespaces.
   *
   * @param resources the managed devices, addresses, routes and rules
   * @param kernelRoutes the routes that the kernel has created for addresses
   */
  private record KernelStateListing(
      List<IpCommandJsonObject> links,
      List<KernelIpResource> resources,
      List<IpCommandJsonObject> kernelRoutes) {}

  /**
   * The reason why the overlay could not be set up since the last call to {@link #observe}. It is
   * not thrown, because the tunnels within the cluster must work even on a kernel without VXLAN.
   */
  private @Nullable String overlayFault;

  /**
   * Creates a driver for the IP stack of the network namespace in which the commands run.
   *
   * @param sysctls the names of the sysctls to observe; other sysctls are observed once they have
   *     been planned
   * @param forwarders the names of the devices that must forward packets, until a diff changes this
   *     set
   * @param probe the network namespace of the probe pod
   * @param revision a {@link NetlinkChangeMonitor#hostRevision}, so that an unchanged host is not
   *     listed again
   */
  public IpCommandDriver(
      CommandRunner commands,
      SortedSet<String> sysctls,
      SortedSet<String> forwarders,
      ProbePodNamespace probe,
      LongSupplier revision) {
    this.listings = new KernelReadCache<>(revision, () -> routeCount);
    this.foreignRoutes = new KernelReadCache<>(revision, () -> routeCount);
    this.probe = probe;
    this.commands = commands;
    this.sysctls = new TreeSet<>(sysctls);
    this.forwarders = new TreeSet<>(forwarders);
  }

  /** Creates a driver that lists the host every time. */
  public IpCommandDriver(
      CommandRunner commands,
      SortedSet<String> sysctls,
      SortedSet<String> forwarders,
      ProbePodNamespace probe) {
    this(commands, sysctls, forwarders, probe, KernelReadCache.UNMONITORED);
  }

  /** Returns the names of all sysctls that this driver may change for a forwarding device. */
  private static List<String> settingsOf(String device) {
    return ImmutableCopies.concat(
        ForwardingSysctls.settings(device).keySet(), LinkMisconfigDetector.settings(device));
  }

  @Override
  public String name() {
    return "ip";
  }

  @Override
  public List<KernelIpResource> observe() throws IOException {
    overlayFault = null;
    var listing = listings.get(this::listHost);
    var found = new ArrayList<>(listing.resources());
    var links = listing.links();
    observedLinks = links;
    var podBridges = IpJsonParser.podBridges(links).toList();
    if (!podBridges.equals(bridges)) {
      bridges = podBridges;
      foreignRoutes.clear();
    }
    for (var bridge : bridges) {
      if (new VethReattacher(commands).find(bridge, links).isEmpty()) {
        found.add(bridge);
      }
    }
    for (var pod : IpJsonParser.probePods(links).toList()) {
      if (probe.isIntact(pod)) {
        found.add(pod);
      }
    }
    var values = readSysctls();
    var deviceFaults = deviceFaults(listing, values);
    ForwardingSysctls.enabledDevices(forwarders, values)
        .filter(each -> deviceFaults.isHealthy(each.device()))
        .forEach(found::add);
    values.forEach((name, value) -> {
      if (sysctls.contains(name)) {
        found.add(new KernelIpResource.Sysctl(name, value));
      }
    });
    return found;
  }

  private KernelStateListing listHost() throws IOException {
    var lines = commands.run(LIST_COMMANDS, "ip", "-j", "-d", "-batch", "-").lines().toList();
    var links = IpJsonParser.objects(lines.getFirst());
    var found = new ArrayList<KernelIpResource>();
    IpJsonParser.devices(links).forEach(found::add);
    var routes = IpJsonParser.objects(lines.get(1));
    routeCount = routes.size();
    IpJsonParser.routes(routes).filter(HostNetworkSettings::isPlanRoute).forEach(found::add);
    IpJsonParser.rules(IpJsonParser.objects(lines.get(2)), false).forEach(found::add);
    if (IpJsonParser.isIpv6Supported()) {
      IpJsonParser.rules(list("-6", "-d", "rule", "show"), true).forEach(found::add);
    }
    return new KernelStateListing(links, found, IpJsonParser.objects(lines.get(3)));
  }

  @Override
  public void apply(HostResourceDiff<KernelIpResource> diff) throws IOException {
    diff.removed(KernelIpResource.DeviceForwarding.class)
        .forEach(each -> forwarders.remove(each.device()));
    var forwarding = diff.added(KernelIpResource.DeviceForwarding.class);
    forwarding.forEach(each -> forwarders.add(each.device()));
    if (diff.isEmpty()) {
      return;
    }
    var before = listings.get(this::listHost);
    var links = before.links();
    listings.clear();
    boolean onlyRoutes =
        diff.size()
            == diff.added(KernelIpResource.Route.class).size()
                + diff.removed(KernelIpResource.Route.class).size();
    if (!onlyRoutes) {
      foreignRoutes.clear();
    }
    var podBridges = diff.added(KernelIpResource.PodBridge.class);
    for (var pods : podBridges) {
      if (IpJsonParser.isForeignBridge(links, pods)) {
        throw new IOException(
            "bridge %s is in use by the pods of another CNI network; set cni.bridge"
                    .formatted(pods.name())
                + " to a different name, or remove that network");
      }
    }
    var batch = IpCommandBatch.of(diff, IpJsonParser.bridges(links));
    batch(batch.devices());
    var earlyFixes = linkFixes(links);
    if (!earlyFixes.isEmpty()) {
      // An error must not prevent adding the routes that block unencrypted traffic.
      // repairDevices() retries these fixes and reports errors.
      commands.attempt(
          String.join("\n", earlyFixes) + "\n", List.of("ip", "-force", "-batch", "-"));
    }
    writeSysctls(LinkMisconfigDetector.ipv6Sysctls(diff));
    batch(batch.first());
    probe(diff, links);
    for (var pods : podBridges) {
      new VethReattacher(commands).reattach(pods, links);
    }
    applyRules(batch.rules4(), diff, false);
    applyRules(batch.rules6(), diff, true);
    batch(batch.last());
    diff.added(KernelIpResource.Sysctl.class).forEach(each -> sysctls.add(each.name()));
    if (batch.sysctls().stream().anyMatch(each -> each.startsWith(FORWARDING_V6 + "="))) {
      keepRouterAdvertisements();
    }
    // Skip the sysctls of devices that do not exist yet. Such a device gets the default values
    // when it is created.
    var absent =
        forwarders.stream()
            .filter(device -> links.stream().noneMatch(link -> link.is("ifname", device)))
            .flatMap(device -> settingsOf(device).stream())
            .toList();
    writeSysctls(
        batch.sysctls().stream().filter(each -> !absent.contains(each.split("=", 2)[0])).toList());
    if (!forwarding.isEmpty() || !podBridges.isEmpty()) {
      repairDevices();
    }
    try {
      for (var device : diff.added(KernelIpResource.OverlayDevice.class)) {
        createOverlayDevice(device, links);
      }
      batch(batch.overlay());
      if (onlyRoutes) {
        listings.set(
            new KernelStateListing(
                links, diff.appliedTo(before.resources()), before.kernelRoutes()));
      }
    } catch (IOException failed) {
      overlayFault = failed.getMessage();
    }
  }

  /** Creates the overlay device, or restores the state and MTU of the existing device. */
  private void createOverlayDevice(
      KernelIpResource.OverlayDevice device, List<IpCommandJsonObject> links) throws IOException {
    var name = device.name();
    if (links.stream().noneMatch(link -> link.is("ifname", name))) {
      // ESP protects the outer packets, so they need no UDP checksum.
      batch(
          "link add dev %s type vxlan external gpe dstport %d udp6zerocsumrx"
              .formatted(name, device.port()),
          "failed to create device %s; the kernel needs the".formatted(name)
              + " module vxlan (CONFIG_VXLAN), so load it with 'modprobe vxlan'");
    }
    batch(
        "link set dev %s alias %s mtu %d up".formatted(name, IpCommandBatch.ALIAS, device.mtu()),
        "failed to start device %s; make sure that no other".formatted(name)
            + " program uses UDP port "
            + device.port());
    if (IpJsonParser.isIpv6Supported()) {
      writeSysctls(List.of("net.ipv6.conf." + name + ".disable_ipv6=0"));
    }
  }

  private void batch(String line, String failure) throws IOException {
    var output = commands.attempt(line + "\n", List.of("ip", "-batch", "-"));
    if (output.exit() != 0) {
      throw new IOException(
          "%s (%s)".formatted(failure, output.stderr().lines().findFirst().orElse("")));
    }
  }

  /**
   * Repairs faulty device settings. This runs last, because it inspects the devices after all other
   * changes.
   */
  private void repairDevices() throws IOException {
    var listing = listings.get(this::listHost);
    var deviceFaults = deviceFaults(listing, readSysctls());
    batch(forwarders.stream().flatMap(each -> deviceFaults.bridgeFixes(each).stream()).toList());
    writeSysctls(
        forwarders.stream().flatMap(each -> deviceFaults.sysctlFixes(each).stream()).toList());
    batch(linkFixes(listing.links()));
  }

  private List<String> linkFixes(List<IpCommandJsonObject> links) {
    return forwarders.stream()
        .flatMap(each -> LinkMisconfigDetector.linkFixes(links, each).stream())
        .toList();
  }

  private LinkMisconfigDetector deviceFaults(
      KernelStateListing listing, Map<String, String> values) {
    return new LinkMisconfigDetector(
        listing.links(), listing.kernelRoutes(), values, sysctls.contains(FORWARDING_V6));
  }

  private void writeSysctls(List<String> assignments) throws IOException {
    if (!assignments.isEmpty()) {
      commands.run(
          "",
          ImmutableCopies.concat(List.of("sysctl", "-q", "-w"), assignments)
              .toArray(String[]::new));
    }
  }

  /**
   * Describes a conflict that breaks connectivity for only some pods, or returns null if there is
   * none. Such a conflict is a route or routing rule of another program, or a pod's veth on a
   * different bridge. Health probes can miss it, because they use only one address per pod CIDR. A
   * failure to set up the overlay between clusters is reported in the same way.
   */
  @Override
  public @Nullable Problem findConflict() throws IOException {
    if (overlayFault != null) {
      return Problem.error(overlayFault);
    }
    for (var pods : bridges) {
      var misattached = new VethReattacher(commands).describeMisattached(pods, observedLinks);
      if (misattached != null) {
        return misattached;
      }
    }
    return foreignRoutes.get(() -> Optional.ofNullable(findForeignRoute())).orElse(null);
  }

  private @Nullable Problem findForeignRoute() throws IOException {
    var overriding = new ArrayList<>(overridingRoutes("-4"));
    if (IpJsonParser.isIpv6Supported()) {
      overriding.addAll(overridingRoutes("-6"));
    }
    if (!overriding.isEmpty()) {
      return Problem.error(
          "a foreign route diverts pod traffic",
          "run: ip route del %s table %d"
              .formatted(overriding.getFirst(), HostNetworkSettings.PATH_TABLE));
    }
    for (var pods : bridges) {
      for (boolean v6 : pods.podCidrs().stream().map(Cidr::isV6).distinct().toList()) {
        var family = v6 ? "-6" : "-4";
        var conflict =
            ForeignRouteDetector.firstConflict(
                pods, list(family, "-d", "rule", "show"), list(family, "route", "show"), v6);
        if (conflict != null) {
          return conflict;
        }
      }
    }
    return null;
  }

  /**
   * Returns the routes of other programs that override Selvedge's routes in its routing table for
   * tunnel paths. A failure of ip(8) is treated as an empty result, because ip(8) fails if the
   * table has no routes.
   */
  private List<String> overridingRoutes(String family) throws IOException {
    var table = Integer.toString(HostNetworkSettings.PATH_TABLE);
    var listed = commands.attempt("ip", "-j", family, "route", "show", "table", table);
    return listed.exit() == 0
        ? IpJsonParser.overridingRoutes(IpJsonParser.objects(listed.stdout()), family.equals("-6"))
        : List.of();
  }

  /**
   * Applies the routing rule changes of one address family. Then recomputes the {@code goto} rules
   * that let fabric traffic skip other programs' rules, because their priorities depend on all
   * other rules.
   */
  private void applyRules(List<String> lines, HostResourceDiff<KernelIpResource> diff, boolean v6)
      throws IOException {
    var family = v6 ? "-6" : "-4";
    batch(lines, family);
    var changed =
        Stream.concat(
            diff.added(KernelIpResource.ForeignRuleBypass.class).stream(),
            diff.removed(KernelIpResource.ForeignRuleBypass.class).stream());
    if (!lines.isEmpty() || changed.anyMatch(each -> each.to().isV6() == v6)) {
      batch(new ForeignIpRuleBypassPlanner(list(family, "-d", "rule", "show"), v6).lines(), family);
    }
  }

  private void probe(HostResourceDiff<KernelIpResource> diff, List<IpCommandJsonObject> links)
      throws IOException {
    var added = diff.added(KernelIpResource.ProbeNetns.class);
    if (!added.isEmpty()) {
      var veth = ProbePodNamespace.VETH_NAME;
      probe.create(added.getFirst(), links.stream().anyMatch(link -> link.is("ifname", veth)));
    } else if (!diff.removed(KernelIpResource.ProbeNetns.class).isEmpty()) {
      probe.remove();
    }
  }

  private List<IpCommandJsonObject> list(String... arguments) throws IOException {
    return IpJsonParser.objects(commands.run("", ip("-j", arguments)));
  }

  private void batch(List<String> lines, String... family) throws IOException {
    if (lines.isEmpty()) {
      return;
    }
    var command = new ArrayList<>(List.of("ip"));
    command.addAll(List.of(family));
    command.addAll(List.of("-batch", "-"));
    var input = String.join("\n", lines) + "\n";
    var output = commands.attempt(input, command);
    if (output.exit() != 0) {
      throw new IOException(
          ("%s (batch: %s); if a foreign device, address or route"
                  + " conflicts with these commands, remove it")
              .formatted(
                  commands.failed(command, output).getMessage(),
                  String.join(" | ", lines.subList(0, Math.min(lines.size(), MAX_QUOTED_LINES)))));
    }
  }

  /**
   * Changes accept_ra from 1 to 2 on all devices, because a host that forwards IPv6 otherwise
   * ignores router advertisements.
   */
  private void keepRouterAdvertisements() throws IOException {
    var command = List.of("sysctl", "-a", "-r", "^net\\.ipv6\\.conf\\..*\\.accept_ra$");
    var output = commands.attempt("", command);
    if (output.stdout().isEmpty() && IpJsonParser.isIpv6Supported()) {
      throw commands.failed(command, output);
    }
    var assignments =
        output
            .stdout()
            .lines()
            .filter(line -> line.endsWith(" = 1"))
            .map(line -> line.replace(" = 1", "=2"))
            .toList();
    writeSysctls(assignments);
  }

  private Map<String, String> readSysctls() throws IOException {
    var names = new ArrayList<>(sysctls);
    forwarders.forEach(device -> names.addAll(settingsOf(device)));
    return commands.call(() -> Sysctls.read(names));
  }

  private static String[] ip(String option, String... arguments) {
    return ImmutableCopies.concat(List.of("ip", option), List.of(arguments)).toArray(String[]::new);
  }
}
