// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.KernelReadCache;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Reconciles the routes of healthy paths and of health probes, each in a dedicated routing table,
 * through ip(8). It is separate from {@link IpCommandDriver} because these routes change with probe
 * results rather than with the plan.
 */
public final class TunnelRouteDriver implements HostConfigDriver<KernelIpResource> {
  private final CommandRunner commands;
  private final KernelReadCache<List<KernelIpResource>> routes;
  private int routeCount;

  /** Creates a driver that lists the routes every time. */
  public TunnelRouteDriver(CommandRunner commands) {
    this(commands, KernelReadCache.UNMONITORED);
  }

  /**
   * Creates a driver that lists the routes when a {@link NetlinkChangeMonitor#routingRevision}
   * changes.
   */
  public TunnelRouteDriver(CommandRunner commands, LongSupplier revision) {
    this.commands = commands;
    this.routes = new KernelReadCache<>(revision, () -> routeCount);
  }

  @Override
  public String name() {
    return "ip";
  }

  @Override
  public List<KernelIpResource> observe() throws IOException {
    return routes.get(this::list);
  }

  private List<KernelIpResource> list() throws IOException {
    var protocol = Integer.toString(IpCommandBatch.PROTOCOL);
    var listed =
        commands.run("", "ip", "-j", "-d", "route", "show", "table", "all", "proto", protocol);
    var all = IpJsonParser.objects(listed);
    routeCount = all.size();
    return IpJsonParser.routes(all)
        .filter(route ->
            route.table() == HostNetworkSettings.PATH_TABLE
                || route.table() == HostNetworkSettings.PROBE_TABLE)
        .map(KernelIpResource.class::cast)
        .toList();
  }

  @Override
  public void apply(HostResourceDiff<KernelIpResource> diff) throws IOException {
    var before = observe();
    routes.clear();
    var batch = IpCommandBatch.of(diff, Map.of());
    if (!batch.last().isEmpty()) {
      commands.run(String.join("\n", batch.last()) + "\n", "ip", "-force", "-batch", "-");
    }
    if (!batch.overlay().isEmpty()) {
      addOverlayRoutes(batch.overlay());
    } else {
      routes.set(diff.appliedTo(before));
    }
  }

  /**
   * Adds routes into the overlay. A missing or stopped device is not an error here, because {@link
   * IpCommandDriver} repairs or reports it, and the paths within the cluster must keep working.
   */
  private void addOverlayRoutes(List<String> lines) throws IOException {
    var command = List.of("ip", "-force", "-batch", "-");
    var output = commands.attempt(String.join("\n", lines) + "\n", command);
    if (output.exit() != 0 && isOverlayUp()) {
      throw commands.failed(command, output);
    }
  }

  private boolean isOverlayUp() throws IOException {
    var output = commands.attempt("ip", "-j", "link", "show", HostNetworkSettings.OVERLAY_DEVICE);
    return output.exit() == 0
        && IpJsonParser.objects(output.stdout()).stream().anyMatch(IpJsonParser::isUp);
  }
}
