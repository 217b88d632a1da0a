// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.cni;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.cni.CniContract;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the real CNI plugins accept the configuration that Selvedge writes. */
@Tag("kernel")
class CniPluginsNetnsIT {
  @TempDir private Path directory;

  @Test
  void connectsPodsAndReleasesAndReusesAddresses() throws IOException {
    var conflist = CniContract.conflist(1400, "10.244.1.0/24", "fd44:0:0:1::/64");
    var planned =
        new PlannedHostResource<>(
            conflist, new PlanEntryExplanation("required by the test", List.of()));
    var ipam = directory.resolve("ipam");
    var plugins = directory.resolve("plugins");
    Files.createDirectory(plugins);
    for (var plugin : List.of("bridge", "host-local", "portmap", "bandwidth")) {
      Files.createSymbolicLink(plugins.resolve(plugin), CniChain.DEBIAN_PLUGIN_DIR.resolve(plugin));
    }
    new CniDriver(directory, ipam, plugins, null, () -> {})
        .apply(new HostResourceDiff<>(List.of(), List.of(planned)));

    try (var node = NetworkNamespace.create("machine-cni");
        var one = NetworkNamespace.create("machine-cni");
        var two = NetworkNamespace.create("machine-cni")) {
      var chain =
          new CniChain(
              directory.resolve("10-selvedge.conflist"),
              plugins,
              directory.resolve("results"),
              node.commands().prefix());
      var first = chain.add(new CniChain.Sandbox("one", "first-one", one.path())).addresses();
      var second = chain.add(new CniChain.Sandbox("two", "first-two", two.path())).addresses();

      assertThat(first).containsExactly(address("10.244.1.2"), address("fd44:0:0:1::2"));
      assertThat(second).containsExactly(address("10.244.1.3"), address("fd44:0:0:1::3"));
      second.forEach(to -> one.exec("ping -c 1 -W 5 " + to));
      assertThat(one.exec("ip link show eth0")).contains("mtu 1400");
      one.exec("ping -c 1 -W 5 " + Cidr.parse("10.244.1.0/24").gateway());

      chain.del(new CniChain.Sandbox("one", "first-one", one.path()));
      chain.del(new CniChain.Sandbox("one", "first-one", one.path()));
      chain.del(new CniChain.Sandbox("two", "first-two", two.path()));
      assertThat(one.succeeds("ip link show eth0")).isFalse();
      try (var remaining = Files.list(ipam.resolve("selvedge"))) {
        assertThat(remaining.map(file -> file.getFileName().toString()))
            .noneMatch(name -> name.startsWith("10.") || name.startsWith("fd44"));
      }

      assertThat(chain.add(new CniChain.Sandbox("two", "second-two", two.path())).addresses())
          .as("a restarted pod gets its previous addresses")
          .isEqualTo(second);
      Files.writeString(ipam.resolve("selvedge/10.244.1.2"), "another\r\neth0");
      assertThat(chain.add(new CniChain.Sandbox("one", "second-one", one.path())).addresses())
          .as("a restarted pod gets another address if its previous address is taken")
          .hasSize(2)
          .doesNotContain(first.getFirst());

      List<IpAddress> addressesBeforeReboot;
      try (var lostSandbox = NetworkNamespace.create("machine-cni")) {
        addressesBeforeReboot =
            chain.add(new CniChain.Sandbox("three", "first-three", lostSandbox.path())).addresses();
      }
      try (var afterReboot = NetworkNamespace.create("machine-cni")) {
        assertThat(
                chain
                    .add(new CniChain.Sandbox("three", "second-three", afterReboot.path()))
                    .addresses())
            .as("a pod gets its previous addresses even if they were never released")
            .isEqualTo(addressesBeforeReboot);
      }
    }
  }

  @Test
  void allocatesFromSecondCidrWhenFirstIsFull() throws IOException {
    var conflist =
        CniContract.conflist(
            1400, "10.244.1.0/30", "172.20.1.0/24", "fd44:0:0:1::/64", "fd45:0:0:1::/64");
    var planned =
        new PlannedHostResource<>(
            conflist, new PlanEntryExplanation("required by the test", List.of()));
    var driver = new CniDriver(directory, directory.resolve("ipam"), null, null, () -> {});
    driver.apply(new HostResourceDiff<>(List.of(), List.of(planned)));
    assertThat(HostNetworkResource.keys(driver.observe())).containsExactly(conflist.key());

    try (var node = NetworkNamespace.create("machine-cni");
        var one = NetworkNamespace.create("machine-cni");
        var two = NetworkNamespace.create("machine-cni")) {
      node.exec("ip link add cni0 up type bridge");
      node.exec("sysctl -qw net.ipv4.ip_forward=1");
      for (var pods : conflist.podCidrs()) {
        node.exec("ip address add %s/%d dev cni0".formatted(pods.gateway(), pods.length()));
      }
      var chain =
          new CniChain(
              directory.resolve(CniDriver.FILE),
              CniChain.DEBIAN_PLUGIN_DIR,
              directory.resolve("results"),
              node.commands().prefix());

      assertThat(chain.add(new CniChain.Sandbox("one", "one", one.path())).addresses())
          .containsExactly(address("10.244.1.2"), address("fd44:0:0:1::2"));
      assertThat(chain.add(new CniChain.Sandbox("two", "two", two.path())).addresses())
          .containsExactly(address("172.20.1.2"), address("fd44:0:0:1::3"));
      one.exec("ping -c 1 -W 5 172.20.1.2");
      assertThat(two.exec("ip -6 route show default")).contains("via fd44:0:0:1::1");
    }
  }

  private static IpAddress address(String literal) {
    return IpAddress.parse(literal);
  }
}
