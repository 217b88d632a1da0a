// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kernel")
class IpCommandDriverNetnsIT extends IpContract {
  private final NetworkNamespace node = NetworkNamespace.create("machine-ip");

  @AfterEach
  void delete() throws IOException {
    probe().remove();
    node.close();
  }

  @Override
  protected HostConfigDriver<KernelIpResource> openDriver() {
    return new IpCommandDriver(
        node.commands(), new TreeSet<>(List.of(SETTING)), new TreeSet<>(List.of("lo")), probe());
  }

  private ProbePodNamespace probe() {
    return new ProbePodNamespace(node.commands(), node.name() + "-probe");
  }

  @Override
  protected boolean isPermanent(HostNetworkResource resource) {
    return resource instanceof KernelIpResource.Sysctl
        || resource instanceof KernelIpResource.DeviceForwarding;
  }

  @Override
  protected void drift(KernelIpResource resource) {
    node.exec(
        switch (resource) {
          case KernelIpResource.FabricDevice(var name) -> "ip link del " + name;
          case KernelIpResource.Address(var address, var device) ->
              "ip address del %s dev %s".formatted(address.asCidr(), device);
          case Route route -> "ip route del %s table %d".formatted(route.to(), route.table());
          case Rule rule -> (rule.v6() ? "ip -6 rule del" : "ip rule del") + rule.arguments();
          case KernelIpResource.PodBridge(var name, _) ->
              "ip address flush dev %s scope global".formatted(name);
          case KernelIpResource.ProbeNetns _ -> "ip link del selvedge-probe";
          default -> throw new AssertionError("cannot remove " + resource);
        });
  }

  @Test
  void createsDeviceAsBridgeAndBringsItBackUp() throws IOException {
    reconcile(firstPlan());
    assertThat(node.exec("ip -d link show selvedge0")).contains("bridge", "alias selvedge");
    node.exec("ip link set selvedge0 down");
    reconcile(firstPlan());
    assertApplied(firstPlan());
    assertThat(node.exec("ip link show selvedge0")).contains(",UP");
  }

  /** The outer packets of an end-to-end tunnel are UDP from the same address, with a pod's DSCP. */
  @ParameterizedTest
  @CsvSource({"100.71.0.11, 100.71.0.12, 1", "fd71::11, fd71::12, 58"})
  void replacesRulesThatTakeUdpForProbes(String from, String to, int icmp) throws IOException {
    var ip = from.contains(":") ? "ip -6 " : "ip ";
    node.exec(ip + "rule add from %s tos 0x14 unreachable priority 91 protocol 83".formatted(from));
    reconcile(firstPlan());
    node.exec(ip + "address replace %s dev lo".formatted(from));
    node.exec(ip + "route add %s dev selvedge0".formatted(to));
    var lookup = ip + "route get %s from %s tos 0x14 ipproto ".formatted(to, from);

    assertApplied(firstPlan());
    assertThat(node.exec(lookup + 17)).contains("dev selvedge0");
    assertThatThrownBy(() -> node.exec(lookup + icmp)).hasMessageContaining("unreachable");
  }

  @Test
  void revertsExternalSysctlChange() throws IOException {
    reconcile(firstPlan());
    node.exec("sysctl -q -w " + SETTING + "=1");
    reconcile(firstPlan());
    assertThat(node.exec("sysctl -n " + SETTING).strip()).isEqualTo("0");
  }

  @Test
  void restoresForwardingOnDevice() throws IOException {
    reconcile(firstPlan());
    for (var setting : List.of("forwarding=0", "rp_filter=1")) {
      node.exec("sysctl -q -w net.ipv4.conf.lo." + setting);
      assertThat(HostNetworkResource.keys(openDriver().observe()))
          .doesNotContain("forwarding dev lo");
      reconcile(firstPlan());
      assertApplied(firstPlan());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"route del default", "route flush dev eth0", "address flush dev eth0"})
  void recreatesProbePodThatLostRouteOrAddress(String fault) throws IOException {
    reconcile(firstPlan());
    node.exec("ip -n %s %s".formatted(probe().name(), fault));
    reconcile(firstPlan());
    assertThat(node.exec("ip -n %s route show default".formatted(probe().name())))
        .contains("via 10.244.1.1");
  }

  @Test
  void reportsPodOnForeignBridgeWithoutMovingIt() throws IOException {
    reconcile(firstPlan());
    try (var pod = NetworkNamespace.create("machine-pod")) {
      NetworkNamespace.wire(node, "veth1", pod, "eth0");
      pod.exec("ip address add 10.244.1.2/24 dev eth0");
      node.exec("ip link add docker0 type bridge");
      node.exec("ip link set veth1 master docker0");
      reconcile(firstPlan());

      var driver = openDriver();
      var _ = driver.observe();
      assertThat(driver.findConflict()).asString().contains("a bridge other than cni0", "veth1");
      assertThat(node.exec("ip link show veth1")).contains("master docker0");
    }
  }

  @Test
  void removesNonGatewayAddressesFromPodBridge() throws IOException {
    reconcile(firstPlan());
    node.exec("ip address add 10.42.7.1/24 dev cni0");
    node.exec("ip route add 198.51.100.0/24 dev cni0 src 10.244.1.1");
    reconcile(firstPlan());
    assertApplied(firstPlan());
    assertThat(node.exec("ip route show dev cni0"))
        .as("the route that the kernel dropped while its source address was" + " briefly removed")
        .contains("198.51.100.0/24");
    assertThat(node.exec("ip -4 -o address show dev cni0"))
        .contains("10.244.1.1/24")
        .doesNotContain("10.42.7.1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ip link del cni0", "ip link set veth1 nomaster"})
  void reattachesOnlyPodVethsToBridge(String fault) throws IOException {
    reconcile(firstPlan());
    try (var pod = NetworkNamespace.create("machine-pod");
        var other = NetworkNamespace.create("machine-pod")) {
      NetworkNamespace.wire(node, "veth1", pod, "eth0");
      NetworkNamespace.wire(node, "veth2", other, "eth0");
      pod.exec("ip address add 10.244.1.2/24 dev eth0");
      other.exec("ip address add 172.17.0.2/24 dev eth0");
      node.exec("ip link set veth1 master cni0");
      node.exec("ip link set cni0 address 02:00:00:00:00:07"); // as if the CNI plugin had
      // created the
      // bridge
      assertThat(pod.succeeds("ping -c 1 -W 5 10.244.1.1")).isTrue();

      node.exec(fault);
      reconcile(firstPlan());

      assertApplied(firstPlan());
      assertThat(pod.succeeds("ping -c 1 -W 2 10.244.1.1"))
          .as("the gateway is reachable regardless of its previous MAC address")
          .isTrue();
      assertThat(node.exec("ip -d link show veth1")).contains("hairpin on");
      assertThat(node.exec("ip link show veth2")).doesNotContain("master");
    }
  }

  @Test
  void keepsGatewayMacAddressWhenPodIsAdded() throws IOException {
    reconcile(firstPlan());
    node.exec("ip link add veth1 address 00:00:00:00:00:01 master cni0 type veth peer name veth2");
    assertThat(node.exec("ip link show cni0")).contains("02:53:0a:f4:01:01");
  }

  /**
   * The probe pod has the last address of the pod CIDR, so health probes would detect none of these
   * rules and routes.
   */
  @ParameterizedTest
  @CsvSource({
    "ip rule add to 10.244.2.0/26 lookup main priority 50, 'ip rule del priority 50 to"
        + " 10.244.2.0/26'",
    "ip rule add from 10.244.1.7 lookup 77 priority 60, 'ip rule del priority 60 from"
        + " 10.244.1.7/32'",
    "ip route add blackhole 10.244.1.0/26, 'ip route del 10.244.1.0/26'",
    "ip -6 route add blackhole fd44:0:0:1::/80, 'ip -6 route del fd44:0:0:1::/80'"
  })
  void reportsForeignRuleOrRouteThatDivertsSomePods(String command, String expectedHint)
      throws IOException {
    reconcile(firstPlan());
    node.exec("ip rule add to 198.51.100.0/24 lookup 77 priority 40");
    node.exec("ip rule add to 10.244.3.0/26 lookup 77 priority 5000");
    node.exec("ip address replace fd44:0:0:1::1/128 dev selvedge0 nodad");
    var driver = openDriver();
    driver.observe();
    assertThat(driver.findConflict()).isNull();
    node.exec(command);
    assertThat(driver.findConflict()).asString().endsWith("; run: " + expectedHint);
    node.exec(expectedHint);
    driver.observe();
    assertThat(driver.findConflict()).isNull();
  }

  /** Adds the VPN's rules as wg-quick(8) does, each in front of all existing rules. */
  @ParameterizedTest
  @CsvSource({
    "-4, 10.244.0.0/16, 10.244.1.0/24, 10.244.2.7, 198.51.100.7",
    "-6, fd44::/48, fd44:0:0:1::/64, fd44:0:0:2::7, 2001:db8::7"
  })
  void podTrafficBypassesVpnRules(
      String family, String cluster, String pods, String pod, String other) throws IOException {
    var all = Cidr.parse(cluster);
    var plan =
        List.<KernelIpResource>of(
            Route.unreachable(all),
            Rule.toMain(Cidr.parse(pods), HostNetworkSettings.FIRST_PRIORITY),
            Rule.toMain(all, HostNetworkSettings.LAST_PRIORITY),
            new KernelIpResource.ForeignRuleBypass(all));
    var ip = "ip " + family + " ";
    var initialRules = node.exec(ip + "rule");
    reconcile(plan);
    var rulesWithoutVpn = node.exec(ip + "rule");
    node.exec("ip link add vpn0 up type bridge");
    node.exec(ip + "route add default dev vpn0 table 51820");
    var vpn =
        List.of(
            "not fwmark 51820 table 51820",
            "table main suppress_prefixlength 0",
            "table 51820 priority 5270");

    for (var rule : vpn) {
      node.exec(ip + "rule add " + rule);
      reconcile(plan);
      assertApplied(plan);
      assertThat(node.succeeds(ip + "route get " + pod)).as(node.exec(ip + "rule")).isFalse();
      assertThat(node.exec(ip + "route get " + other)).contains("vpn0");
    }
    assertThat(node.exec(ip + "rule")).containsSubsequence("suppress_prefixlength", "fwmark");

    vpn.forEach(rule -> node.exec(ip + "rule del " + rule));
    reconcile(plan);
    assertThat(node.exec(ip + "rule")).isEqualTo(rulesWithoutVpn);
    node.exec(ip + "rule add " + vpn.getFirst());
    reconcile(plan);
    node.exec(ip + "rule del " + vpn.getFirst());
    reconcile(List.of());
    assertThat(node.exec(ip + "rule")).isEqualTo(initialRules);
  }

  /**
   * Pings the probe pod through the bridge, as traffic from a pod on another node would reach a
   * local pod.
   */
  @Test
  void probePodIsReachableThroughBridge() throws IOException {
    reconcile(firstPlan());
    assertThat(node.succeeds("ping -c 1 -W 5 10.244.1.254")).isTrue();
    assertThat(node.succeeds("ping -c 1 -W 5 fd44:0:0:1::fffe")).isTrue();
    assertThat(probe().inside().run("", "ip", "-4", "route", "show", "default"))
        .contains("via 10.244.1.1");
  }

  @Test
  void ignoresForeignResources() throws IOException {
    node.exec("ip link add foreign0 type bridge");
    node.exec("ip link set foreign0 up");
    node.exec("ip address add 192.0.2.1/32 dev foreign0");
    node.exec("ip route add unreachable 10.250.0.0/16 metric 4278198272");
    node.exec("ip route add 10.96.0.0/24 dev foreign0");
    node.exec("ip route add 10.97.0.0/24 dev foreign0 table 500 proto 83");
    node.exec("ip route add 10.98.0.0/24 dev foreign0 table 223");
    node.exec("ip rule add to 10.250.1.0/24 lookup main priority 99");
    var foreign = snapshot();
    assertThat(openDriver().observe()).allMatch(this::isPermanent);

    reconcile(firstPlan());
    reconcile(List.of());

    assertThat(snapshot()).isEqualTo(foreign);
  }

  /** Such a route diverts pod traffic from its tunnel, and health probes may not detect that. */
  @Test
  void reportsForeignRouteInPathTable() throws IOException {
    reconcile(firstPlan());
    assertThat(openDriver().findConflict()).isNull();
    node.exec("ip route add 10.244.2.0/24 dev selvedge0 table 219 proto 83");
    assertThat(openDriver().findConflict()).isNull();
    node.exec("ip route add 198.51.100.0/24 dev selvedge0 table 219");
    assertThat(openDriver().findConflict())
        .as("a route to a destination outside the pod CIDRs")
        .isNull();
    node.exec("ip route add 10.244.2.128/25 dev selvedge0 table 219");
    assertThat(openDriver().findConflict()).asString().contains("10.244.2.128/25 dev selvedge0");
    node.exec("ip route add blackhole 10.244.2.0/25 table 219");
    assertThat(openDriver().findConflict())
        .asString()
        .contains("run: ip route del 10.244.2.0/25 table 219");
  }

  /**
   * The kernel gives IPv6 routes a non-zero default metric, so a foreign route with a lower metric
   * takes precedence.
   */
  @Test
  void reportsForeignRouteToSamePodsWithLowerMetric() throws IOException {
    reconcile(firstPlan());
    node.exec("ip route add fd44:2::/64 dev selvedge0 table 219 proto 83");
    node.exec("ip route add fd44:2::/64 dev selvedge0 table 219 metric 2000");
    assertThat(openDriver().findConflict()).isNull();
    node.exec("ip route add fd44:2::/64 dev selvedge0 table 219 metric 100");
    assertThat(openDriver().findConflict()).asString().contains("/64 dev selvedge0 table 219");
  }

  @Test
  void failsWhenForeignDeviceHasManagedName() {
    node.exec("ip link add selvedge0 type veth peer name other0");
    assertThatThrownBy(() -> reconcile(firstPlan()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("File exists")
        .hasMessageContaining("remove it");
  }

  @Test
  void appliesRestOfPlanWhenSysctlDeviceIsMissing() throws IOException {
    var early = new KernelIpResource.Sysctl("net.ipv4.conf.ipsec0.send_redirects", "0");
    var plan = List.<KernelIpResource>of(new KernelIpResource.FabricDevice("selvedge0"), early);
    assertThatThrownBy(() -> reconcile(plan)).hasMessageContaining("ipsec0");
    assertThat(HostNetworkResource.keys(openDriver().observe())).contains("device selvedge0");
  }

  private String snapshot() {
    return node.exec("ip route show table main")
        + node.exec("ip route show table 500")
        + node.exec("ip route show table 223")
        + node.exec("ip rule show")
        + node.exec("ip -o address show scope global");
  }
}
