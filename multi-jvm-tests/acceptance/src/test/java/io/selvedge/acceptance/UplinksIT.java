// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests uplink selection on an edge with a second, metered uplink, and on an edge whose network
 * changes to IPv6.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class UplinksIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Path EXAMPLE = LabUnderTest.checkout().resolve("examples/standby");
  private static final String WIFI_ADDRESS = "192.168.1.11";
  private static final String LTE_ADDRESS = "192.168.2.50";
  private static final long BUDGET_BYTES = 4_000_000;

  private LabUnderTest fabric;

  @BeforeAll
  void up() throws IOException {
    fabric = LabUnderTest.up("uplinks", EXAMPLE);
    sh(
        "edge1",
        """
        ip link add wwan0 type veth peer name modem netns selv-uplinks-box-office
        ip address add %s/24 dev wwan0
        ip link set wwan0 up
        sysctl -qw net.ipv4.conf.wwan0.rp_filter=1
        ip route add default via 192.168.2.1 metric 200
        """
            .formatted(LTE_ADDRESS));
    sh("box-office", "ip link set modem master lan up");
    Files.writeString(
        files("edge1").resolve("node.conf"),
        "selvedge.node.uplinks = [{ device = wwan0, cost = 10, budget = %d }, { device = eth0 }]%n"
            .formatted(BUDGET_BYTES),
        StandardOpenOption.APPEND);
    restart("edge1");
    awaitUplink("eth0", WIFI_ADDRESS);
  }

  @AfterAll
  void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).isZero();
    }
  }

  @Test
  @Order(1)
  void switchesFromLossyUplinkAndBackWithMinimalLoss() {
    // Drop only small packets such as probes. Pod traffic passes, so any lost ping is caused by
    // switching uplinks.
    drop("box-home", "udp length < 120 numgen random mod 100 < 25");
    try (var pinger = startPinging("edge1", "edge2")) {
      awaitUplink("wwan0", LTE_ADDRESS);
      assertThat(uplink("eth0", "state")).isEqualTo("failing");
      restart("edge1");
      awaitUplink("wwan0", LTE_ADDRESS);
      stopDropping("box-home");
      awaitUplink("eth0", WIFI_ADDRESS);
      var report = LabUnderTest.stop(pinger);
      fabric.logMeasurement("switch to another uplink and back: " + report);
      assertThat(report.lostAt())
          .as(report.toString())
          .hasSizeLessThanOrEqualTo(2 * PathsIT.MAX_LOST_PER_NEW_TUNNEL);
    }
  }

  @Test
  @Order(2)
  void leavesFailedUplinkAndEnforcesBudgetAcrossRestart() {
    try (var pinger = startPinging("edge1", "edge2")) {
      drop("box-home", "");
      awaitUplink("wwan0", LTE_ADDRESS);
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
      fabric.logMeasurement("uplink fails: " + LabUnderTest.stop(pinger));
    }

    until(
        "the data budget of wwan0 is used up",
        () -> {
          sh(
              "edge1-a",
              "ping -q -i0.002 -s1300 -w1 %s || true"
                  .formatted(fabric.lab().podAddress("edge2-a")));
          return uplink("wwan0", "state").equals("exhausted");
        });
    until("no tunnel is established", () -> !listSas("edge1").contains("ESTABLISHED"));
    assertThat(Long.parseLong(uplink("wwan0", "usedBytes"))).isGreaterThanOrEqualTo(BUDGET_BYTES);
    sh("edge1", "ip link set eth0 down");
    until(
        "edge1 reports the used-up budget as a fault",
        () ->
            fabric
                .status("edge1")
                .faults()
                .getOrDefault("uplinks", "")
                .contains("wwan0 is exhausted"));

    restart("edge1");
    assertThat(uplink("wwan0", "state")).isEqualTo("exhausted");
    stopDropping("box-home");
    sh("edge1", "ip link set eth0 up; ip route add default via 192.168.1.1");
    awaitUplink("eth0", WIFI_ADDRESS);
  }

  @Test
  @Order(3)
  void usesWorkingIpFamilyIncludingIpv6Only(@TempDir Path directory) throws IOException {
    addIpv6("cloud1", "cloud1", 1);
    addIpv6("cloud2", "cloud2", 2);
    addIpv6("office", "edge2", 3);
    var both =
        Files.readString(EXAMPLE.resolve("fabric.yaml"))
            .replaceAll("(10.99.(\\d).2)", "$1, \"2001:db8:$2::2\"");
    fabric.lab().applyManifests(Files.writeString(directory.resolve("fabric.yaml"), both));
    until(
        "edge2 knows the IPv6 address of the connector",
        () ->
            fabric
                .run(
                    "edge2",
                    "sh",
                    "-c",
                    "cat %s/data/records/* | od -An -v -tx1 | tr -d ' \\n'"
                        .formatted(files("edge2")))
                .contains("1210" + "20010db8000100000000000000000002")); // a ConnectorProto field

    drop("box-office", "meta nfproto ipv4");
    awaitConnectorEndpoint("2001:db8:1::2[4500]");
    stopDropping("box-office");
    awaitConnectorEndpoint("10.99.1.2[4500]");
    sh("edge2", "ip -4 address flush dev eth0");
    awaitConnectorEndpoint("2001:db8:1::2[4500]");
  }

  @Test
  @Order(4)
  void reachesIpv4ConnectorsThroughNat64DiscoveredByDns() throws IOException {
    if (!fabric.run("edge2", "ip", "address", "show", "eth0").contains("2001:db8:3::2")) {
      addIpv6("office", "edge2", 3);
    }
    sh("edge2", "ip -4 address flush dev eth0");
    var conf =
        Files.writeString(
            files("edge2").resolve("tayga.conf"),
            """
            tun-device nat64
            ipv4-addr 192.168.255.1
            prefix 2001:db8:64::/96
            map 192.168.255.2 2001:db8:3::2
            """);
    sh(
        "box-office",
        """
        tayga -c %1$s --mktun
        ip link set nat64 up
        ip route add 192.168.255.0/24 dev nat64
        ip route add 2001:db8:64::/96 dev nat64
        nft insert rule inet box forward iifname nat64 accept
        nft insert rule inet box forward oifname nat64 accept
        setsid tayga -c %1$s --nodetach </dev/null >/dev/null 2>&1 &
        """
            .formatted(conf));
    var hosts =
        Files.writeString(files("edge2").resolve("hosts"), "2001:db8:64::c000:aa ipv4only.arpa\n");
    Files.writeString(files("edge2").resolve("pod.jvmoptions"), "-Djdk.net.hosts.file=" + hosts);
    fabric.lab().applyManifests(EXAMPLE.resolve("fabric.yaml"));
    restart("edge2");

    awaitConnectorEndpoint("2001:db8:64::a63:102[4500]");
  }

  private void addIpv6(String site, String node, int number) {
    var wanDevice =
        fabric
            .run(
                "wan",
                "sh",
                "-c",
                "ip -o link | grep -oP '[\\w-]+(?=@.*netns selv-uplinks-box-%s$)'".formatted(site))
            .strip();
    sh(
        "wan",
        """
        sysctl -qw net.ipv6.conf.all.forwarding=1
        ip address add 2001:db8:f%2$d::1/64 dev %1$s nodad
        ip route add 2001:db8:%2$d::/64 via 2001:db8:f%2$d::2
        """
            .formatted(wanDevice, number));
    sh(
        "box-" + site,
        """
        sysctl -qw net.ipv6.conf.all.forwarding=1
        ip address add 2001:db8:f%1$d::2/64 dev wan nodad
        ip address add 2001:db8:%1$d::1/64 dev lan nodad
        ip route add default via 2001:db8:f%1$d::1
        nft insert rule inet box input meta l4proto ipv6-icmp accept || true
        """
            .formatted(number));
    sh(
        node,
        "ip address add 2001:db8:%1$d::2/64 dev eth0 nodad; ip route add default via 2001:db8:%1$d::1"
            .formatted(number));
  }

  /**
   * Waits until both tunnels of edge1 use the given uplink and its address, and no other tunnel
   * exists.
   */
  private void awaitUplink(String device, String address) {
    until(
        "edge1 uses the uplink " + device,
        () ->
            uplink(device, "state").equals("active")
                && listSas("edge1")
                    .lines()
                    .filter(line -> line.contains("local  '"))
                    .map(line -> line.contains(address + "["))
                    .toList()
                    .equals(List.of(true, true))
                && fabric.lab().unhealthyNodes().isEmpty()
                && fabric.status("edge1").usesPreferredConnector());
  }

  /**
   * Waits until edge2 has exactly one IKE SA with cloud1, at the given endpoint, and checks that
   * full-size packets pass.
   */
  private void awaitConnectorEndpoint(String endpoint) {
    until(
        "edge2 is connected to cloud1 at " + endpoint,
        () ->
            Pattern.compile("(?m)^cloud1-.*\\n.*\\n +remote '.*")
                    .matcher(listSas("edge2"))
                    .results()
                    .map(sa -> sa.group().endsWith(endpoint))
                    .toList()
                    .equals(List.of(true))
                && fabric.lab().unhealthyNodes().isEmpty());
    fabric.run(
        "edge2-a",
        "ping",
        "-c1",
        "-w10",
        fabric.path("edge2", "edge1").equals("relay") ? "-s1310" : "-s1372",
        "-Mdo",
        fabric.lab().podAddress("edge1-a"));
  }

  private String uplink(String device, String field) {
    return Optional.ofNullable(fabric.lab().status("edge1")).stream()
        .flatMap(status ->
            status.document().get("uplinks") instanceof List<?> all ? all.stream() : Stream.of())
        .flatMap(each ->
            each instanceof Map<?, ?> entry && device.equals(entry.get("device"))
                ? Stream.of(String.valueOf(entry.get(field)))
                : Stream.of())
        .findFirst()
        .orElse("");
  }

  private Pinger startPinging(String from, String to) {
    var pinger = fabric.ping(from, to);
    LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
    return pinger;
  }

  private void restart(String node) {
    fabric.lab().process(node).kill();
    fabric.lab().process(node).start();
    until(node + " responds", () -> fabric.lab().status(node) != null);
  }

  private void drop(String gateway, String packets) {
    fabric.run(
        gateway,
        "nft",
        "table inet bad { chain each { type filter hook forward priority -10; %s drop; }; }"
            .formatted(packets));
  }

  private void stopDropping(String gateway) {
    fabric.run(gateway, "nft", "delete table inet bad");
  }

  private String listSas(String node) {
    return fabric.run(
        node,
        "swanctl",
        "--list-sas",
        "--uri",
        "unix://" + files(node).resolve("data/charon/charon.vici"));
  }

  private Path files(String node) {
    return fabric.lab().files().resolve("nodes").resolve(node);
  }

  private void sh(String namespace, String script) {
    ProcessRunner.runOrThrow(fabric.lab().netns(namespace).command(List.of("sh", "-e")), script);
  }

  private void until(String description, BooleanSupplier condition) {
    assertThat(Await.until(TIMEOUT, condition))
        .as(() ->
            String.join(
                "\n",
                description,
                fabric.lab().snapshot().table(),
                listSas("edge1"),
                listSas("edge2")))
        .isTrue();
  }
}
