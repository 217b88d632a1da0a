// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.HostConfigDriverContract;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.plan.Uplink;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The driver contract for IP drivers. The two plans describe a dual-stack edge node before and
 * after its pod CIDR changes.
 */
abstract class IpContract extends HostConfigDriverContract<KernelIpResource> {
  static final String SETTING = "net.ipv4.conf.all.send_redirects";

  private static final SortedSet<Cidr> PODS =
      new TreeSet<>(List.of(Cidr.parse("10.244.1.0/24"), Cidr.parse("fd44:0:0:1::/64")));
  private static final SortedSet<Cidr> OTHER_PODS =
      new TreeSet<>(List.of(Cidr.parse("10.244.7.0/24"), Cidr.parse("10.244.8.0/24")));

  @Override
  protected List<KernelIpResource> firstPlan() {
    return List.of(
        new KernelIpResource.FabricDevice("selvedge0"),
        new KernelIpResource.Address(IpAddress.parse("100.71.0.11"), "selvedge0"),
        new KernelIpResource.Address(IpAddress.parse("10.244.1.1"), "selvedge0"),
        new KernelIpResource.Address(IpAddress.parse("fd71::11"), "selvedge0"),
        Route.unreachable(Cidr.parse("10.244.0.0/16")),
        Route.unreachable(Cidr.parse("100.71.0.9/32")),
        edgeRoute("10.244.5.0/24", "10.244.0.0", "100.71.0.11"),
        edgeRoute("fd44:0:0:5::/64", "fd46::1", "fd71::11"),
        Route.edge(Cidr.parse("10.244.6.0/24"), null),
        Route.edge(Cidr.parse("fd44:0:0:6::/64"), null),
        Route.unreachable(Cidr.parse("fd44::/48")),
        Route.unreachable(Cidr.parse("fd45::1/128")),
        Route.toDevice(Cidr.parse("10.96.0.0/16"), "selvedge0"),
        Route.toDevice(Cidr.parse("fd96::/112"), "selvedge0"),
        new KernelIpResource.PodBridge("cni0", PODS),
        new KernelIpResource.ProbeNetns("cni0", PODS),
        Rule.toMain(Cidr.parse("10.244.1.0/24"), 100),
        Rule.toMain(Cidr.parse("10.9.9.9/32"), 100),
        Rule.toMain(Cidr.parse("fd44:0:0:1::/64"), 100),
        Rule.toMain(Cidr.parse("10.244.77.0/24"), "lo", 101),
        Rule.toMain(Cidr.parse("fd44:0:0:77::/64"), "cni0", 102),
        Rule.toTable(false, 219, 210),
        Rule.toTable(true, 219, 210),
        Rule.probes(IpAddress.parse("100.71.0.11"), 221, 90),
        Rule.rejectProbes(IpAddress.parse("100.71.0.11"), 91),
        Rule.probes(IpAddress.parse("fd71::11"), 221, 92),
        Rule.probeReplies(IpAddress.parse("fd71::11"), "ipsec1", 221, 93),
        Rule.rejectProbes(IpAddress.parse("fd71::11"), 94),
        Rule.nonDefaultRoutes(false, 95),
        Rule.nonDefaultRoutes(true, 95),
        Rule.fromSource(IpAddress.parse("fd71::11"), 0x5e000001, 96),
        Rule.fromDevice(
            false,
            HostNetworkSettings.OVERLAY_DEVICE,
            HostNetworkSettings.INBOUND_OVERLAY_TABLE,
            97),
        uplinkRoute("0.0.0.0/0", "100.71.0.11", IpAddress.parse("192.0.2.9")),
        uplinkRoute("::/0", "fd71::11", IpAddress.parse("fe80::1")),
        uplinkRoute("198.51.100.9/32", "100.71.0.11", null),
        new KernelIpResource.DeviceForwarding("lo"),
        new KernelIpResource.Sysctl(SETTING, "0"));
  }

  @Override
  protected List<KernelIpResource> secondPlan() {
    return List.of(
        new KernelIpResource.FabricDevice("selvedge0"),
        new KernelIpResource.Address(IpAddress.parse("100.71.0.11"), "selvedge0"),
        new KernelIpResource.Address(IpAddress.parse("10.244.7.1"), "selvedge0"),
        Route.unreachable(Cidr.parse("10.244.0.0/16")),
        Route.unreachable(Cidr.parse("10.245.0.0/16")),
        edgeRoute("10.244.6.0/24", "10.244.0.0", "100.71.0.11"),
        Route.edge(Cidr.parse("10.244.5.0/24"), null),
        Route.edge(Cidr.parse("fd44:0:0:5::/64"), null),
        Route.toDevice(Cidr.parse("10.97.0.0/16"), "selvedge0"),
        new KernelIpResource.PodBridge("cni0", OTHER_PODS),
        new KernelIpResource.ProbeNetns("cni0", OTHER_PODS),
        Rule.toMain(Cidr.parse("10.244.7.0/24"), 100),
        new KernelIpResource.DeviceForwarding("lo"),
        new KernelIpResource.Sysctl(SETTING, "1"));
  }

  private static KernelIpResource edgeRoute(String to, String via, String source) {
    return Route.edge(
        Cidr.parse(to),
        new KernelIpResource.NextHop(IpAddress.parse(via), "selvedge0", IpAddress.parse(source)));
  }

  private static KernelIpResource uplinkRoute(
      String to, String source, @Nullable IpAddress router) {
    return Route.uplink(
        Cidr.parse(to), 0x5e000001, new Uplink("selvedge0", IpAddress.parse(source), router));
  }
}
