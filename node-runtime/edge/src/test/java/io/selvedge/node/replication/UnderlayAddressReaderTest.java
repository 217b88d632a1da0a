// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UnderlayAddressReaderTest {
  /** The content of {@code /proc/net/route} on a little-endian host. */
  private static final List<String> ROUTES =
      List.of(
          "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\tMTU",
          "eth0\t00000000\t0101630A\t0003\t0\t0\t0\t00000000\t0",
          "eth0\t0001630A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0",
          "wg0\t0000080A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0",
          "wg0\t0700090A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0",
          "eth0\t0000050A\t0101630A\t0003\t0\t0\t0\t0000FFFF\t0",
          "cni0\t0001F40A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0",
          "*\t0000F40A\t00000000\t0200\t0\t0\t-10000\t0000FFFF\t0");

  @Test
  void includesVpnPrefixesAndExcludesUnreachableRoutes() {
    assertThat(
            UnderlayAddressReader.onLink(
                UnderlayAddressReader.parse(ROUTES, List.of()), Set.of("cni0")))
        .containsExactly(Cidr.parse("10.8.0.0/16"), Cidr.parse("10.99.1.0/24"));
  }

  @Test
  void includesVpnPrefixesAndExcludesUnreachableRoutesForIpv6() {
    var none = " 00000000000000000000000000000000";
    var router = " fe800000000000000000000000000001";
    var routes =
        List.of(
            route("fd990000000000000000000000000000 40", none, "00000001", "eth0"),
            route("fd080000000000000000000000000000 20", none, "00000001", "wg0"),
            route("fd080000000000000000000000000007 80", none, "80200001", "wg0"),
            route("fd050000000000000000000000000000 20", router, "00000003", "eth0"),
            route("fe800000000000000000000000000000 40", none, "00000001", "eth0"),
            route("fd440000000000000000000000000000 40", none, "00000001", "cni0"),
            route("fd440000000000000000000000000000 10", none, "00200200", "lo"),
            route("00000000000000000000000000000000 00", router, "00000003", "eth0"),
            route("ff000000000000000000000000000000 08", none, "00000001", "eth0"));
    assertThat(
            UnderlayAddressReader.onLink(
                UnderlayAddressReader.parse(List.of(), routes), Set.of("cni0")))
        .containsExactly(Cidr.parse("fd08::/32"), Cidr.parse("fd99::/64"));
  }

  @Test
  void usesAddressOfHostRouteWithoutGatewayAsNextHop() {
    var routes =
        List.of(
            "vxlan.calico\t4353F40A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0",
            "cali12ab\t4453F40A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0",
            "*\t4553F40A\t00000000\t0205\t0\t0\t0\tFFFFFFFF\t0",
            "ipsec0\t4653F40A\t00000000\t0005\t0\t0\t0\tFFFFFFFF\t0");
    var none = " 00000000000000000000000000000000";
    var routesOfIpv6 =
        List.of(
            route("fd440000000000000000000000000007 80", none, "00000001", "vxlan-v6"),
            route("fd440000000000000000000000000008 80", none, "80200001", "eth0"));
    assertThat(
            UnderlayAddressReader.hostRoutes(
                    UnderlayAddressReader.parse(routes, routesOfIpv6), Set.of("ipsec0"))
                .values())
        .containsExactlyInAnyOrder(
            new UnderlayPrefixesAndRoutes.Router(IpAddress.parse("10.244.83.67"), "vxlan.calico"),
            new UnderlayPrefixesAndRoutes.Router(IpAddress.parse("fd44::7"), "vxlan-v6"));
  }

  private static String route(String to, String via, String flags, String device) {
    var source = " 00000000000000000000000000000000 00";
    return to + source + via + " 00000100 00000001 00000000 " + flags + "     " + device;
  }
}
