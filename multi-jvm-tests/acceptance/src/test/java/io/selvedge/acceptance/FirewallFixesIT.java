// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.testkit.FirewallTestHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Enables real firewalls with their stock configuration on a node, and tests that the node reports
 * one fault whose command repairs its traffic without opening the host.
 */
@Tag("lab")
class FirewallFixesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static LabUnderTest fabric;

  @BeforeAll
  static void start() {
    fabric = LabUnderTest.up("firewalls");
  }

  @AfterAll
  static void stop() {
    fabric.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
edge4  | firewalld              | start-firewalld                                                   | firewall-cmd --reload
cloud1 | firewalld              | start-firewalld                                                   | firewall-cmd --reload
edge4  | ufw                    | ufw --force enable                                                | ufw reload
edge4  | iptables               | iptables -P INPUT DROP; iptables -P FORWARD DROP                  | true
edge4  | iptables-legacy        | iptables-legacy -P INPUT DROP; iptables-legacy -P FORWARD DROP    | true
edge4  | nftables table inet fw | for h in input forward output; do nft "add table inet fw; add chain inet fw $h { type filter hook $h priority 0; policy drop; }"; done | true
""")
  void reportsOneFaultWhoseCommandWorks(String node, String name, String enable, String reload)
      throws Exception {
    fabric.awaitStable();
    var address = node.equals("cloud1") ? "10.99.1.2" : "10.99.4.2";
    var gateway = fabric.lab().podAddress(node + "-a").replaceFirst("\\d+$", "1");
    assertThat(reaches("edge3", address)).isTrue();
    assertThat(reaches(node + "-a", gateway)).isTrue();
    try (var host = new FirewallTestHost(Path.of("/run/netns", fabric.lab().netns(node).name()))) {
      host.run(enable);
      fabric.run(node, "conntrack", "--flush"); // As after a reboot.
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(fabric.status(node).faults().get("firewall"))
                  .contains("(" + name + ") blocks", "DNS", "egress"));
      var faults = fabric.status(node).faults();
      fabric.logMeasurement(faults.toString());
      assertThat(faults).containsOnlyKeys("firewall");
      var fault = faults.getOrDefault("firewall", "").split("; run: ", 2);
      assertThat(fault[0]).hasSizeLessThanOrEqualTo(120);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(Objects.requireNonNull(fabric.status(node).tunnel("edge1")).fault())
                  .contains("(" + name + ") blocks"));

      host.run(fault[1]);
      host.run(reload);
      fabric.run(node, "conntrack", "--flush");

      fabric.awaitStable();
      assertThat(fabric.status(node).faults()).isEmpty();
      assertThat(reaches(node + "-a", fabric.lab().podAddress("edge1-a"))).isTrue();
      assertThat(reaches("edge1-a", fabric.lab().podAddress(node + "-a"))).isTrue();
      assertThat(reaches(node + "-a", address.replaceFirst("2$", "1"))).as("egress").isTrue();
      assertThat(
              fabric.run(
                  node + "-a",
                  "dig",
                  "+short",
                  "@169.254.25.10",
                  "TXT",
                  "dns-version.cluster.local"))
          .contains("1.1.0");
      assertThat(reaches("edge3", address)).as("the host, from outside").isFalse();
      assertThat(reaches(node + "-a", gateway)).as("the host, from a pod").isFalse();
    } finally {
      fabric.run(
          node,
          "sh",
          "-c",
          "for t in 'inet fw' 'inet firewalld' 'ip filter' 'ip6 filter'; do nft \"add table $t;"
              + " delete table $t\"; done; iptables-legacy -P INPUT ACCEPT; iptables-legacy -P"
              + " FORWARD ACCEPT; iptables-legacy -F");
    }
  }

  /** Returns whether a connection reaches a closed TCP port, which then refuses it. */
  private static boolean reaches(String from, String address) {
    var connect = ": </dev/tcp/%s/7".formatted(address);
    return fabric
        .lab()
        .netns(from)
        .run("timeout", "3", "bash", "-c", connect)
        .err()
        .contains("refused");
  }
}
