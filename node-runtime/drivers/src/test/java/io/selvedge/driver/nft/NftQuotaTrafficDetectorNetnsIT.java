// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.testing.EchoServer;
import io.selvedge.driver.testing.NetworkNamespace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the alarm for unanswered pod traffic. The node forwards packets between a pod and a peer on
 * the far side of a tunnel device.
 */
@Tag("kernel")
class NftQuotaTrafficDetectorNetnsIT {
  private static final NftQuotaTrafficDetector.Timing TIMING =
      new NftQuotaTrafficDetector.Timing(Duration.ZERO, Duration.ofSeconds(8));

  private final NetworkNamespace pod = NetworkNamespace.create("machine-u");
  private final NetworkNamespace node = NetworkNamespace.create("machine-u");
  private final NetworkNamespace peer = NetworkNamespace.create("machine-u");
  private final AtomicInteger alarms = new AtomicInteger();

  @BeforeEach
  void setUp() {
    NetworkNamespace.wire(pod, "eth0", node, "cni0");
    NetworkNamespace.wire(node, "ipsec1", peer, "eth0");
    pod.exec("ip address add 192.0.2.2/24 dev eth0");
    node.exec("ip address add 192.0.2.1/24 dev cni0");
    node.exec("ip address add 198.51.100.1/24 dev ipsec1");
    peer.exec("ip address add 198.51.100.2/24 dev eth0");
    pod.exec("ip route add default via 192.0.2.1");
    peer.exec("ip route add default via 198.51.100.1");
    node.exec("sysctl -qw net.ipv4.ip_forward=1");
  }

  @AfterEach
  void tearDown() {
    pod.close();
    node.close();
    peer.close();
  }

  @Test
  void firesWhenPodGetsNoResponse() {
    try (var kernel = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var alarm =
          NftQuotaTrafficDetector.UNANSWERED.arm(
              node.commands(), () -> null, TIMING, alarms::incrementAndGet);
      kernel.onQuotaDepleted(
          NftTableName.MONITOR.shortName(),
          NftQuotaTrafficDetector.UNANSWERED.quota(),
          alarm::fire);
      await().until(alarm::isInstalled);

      assertThat(connectFromPod()).as("a refusal is a response").isEqualTo(EchoServer.REFUSED);
      await().during(Duration.ofMillis(1_500)).until(() -> alarms.get() == 0);

      peer.exec("iptables -A INPUT -p tcp -j DROP");
      assertThat(connectFromPod()).isEqualTo(EchoServer.TIMED_OUT);
      await().atMost(Duration.ofSeconds(5)).until(() -> alarms.get() == 1);
    }
  }

  @Test
  void firesWhenProbesOfCloudAgentAreDroppedButNotForOtherPings() {
    try (var kernel = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var alarm =
          NftQuotaTrafficDetector.UNRELAYED.arm(
              node.commands(), () -> null, TIMING, alarms::incrementAndGet);
      kernel.onQuotaDepleted(
          NftTableName.MONITOR.shortName(), NftQuotaTrafficDetector.UNRELAYED.quota(), alarm::fire);
      await().until(alarm::isInstalled);
      var ping = "fping --count=3 --period=100 --size=%d 198.51.100.2";
      assertThat(pod.succeeds(ping.formatted(NftQuotaTrafficDetector.AGENT_PROBE_BYTES))).isTrue();
      node.exec("iptables -A FORWARD -i ipsec1 -j DROP");
      assertThat(pod.succeeds(ping.formatted(56))).isFalse();
      await().during(Duration.ofMillis(500)).until(() -> alarms.get() == 0);

      assertThat(pod.succeeds(ping.formatted(NftQuotaTrafficDetector.AGENT_PROBE_BYTES))).isFalse();
      await().atMost(Duration.ofSeconds(5)).until(() -> alarms.get() == 1);
    }
  }

  @Test
  void firesWhenIkeMessagesOfAnEndToEndTunnelAreNotRelayed() {
    node.exec("ip link set cni0 down");
    node.exec("ip link set cni0 name ipsec0 up");
    try (var kernel = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var kind = NftQuotaTrafficDetector.UNRELAYED;
      var alarm = kind.arm(node.commands(), () -> null, TIMING, alarms::incrementAndGet);
      kernel.onQuotaDepleted(NftTableName.MONITOR.shortName(), kind.quota(), alarm::fire);
      await().until(alarm::isInstalled);
      var send = "for i in 1 2 3; do printf '\\0\\0\\0\\0IKE' >/dev/udp/198.51.100.2/4520; done";

      pod.exec("bash", send);
      await().during(Duration.ofMillis(500)).until(() -> alarms.get() == 0);

      node.exec("iptables -A FORWARD -i ipsec0 -j DROP");
      pod.exec("bash", send);
      await().atMost(Duration.ofSeconds(5)).until(() -> alarms.get() == 1);
    }
  }

  @Test
  void alarmsShareTheirBaseChainsAndFireSeparately() {
    try (var kernel = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var traffic = new AtomicInteger();
      var armed = new ArrayList<NftQuotaTrafficDetector.ArmedAlarm>();
      for (var kind :
          List.of(NftQuotaTrafficDetector.TRAFFIC, NftQuotaTrafficDetector.UNANSWERED)) {
        var fired = kind == NftQuotaTrafficDetector.TRAFFIC ? traffic : alarms;
        var alarm = kind.arm(node.commands(), () -> null, TIMING, fired::incrementAndGet);
        kernel.onQuotaDepleted(NftTableName.MONITOR.shortName(), kind.quota(), alarm::fire);
        armed.add(alarm);
      }
      await().until(() -> armed.stream().allMatch(NftQuotaTrafficDetector.ArmedAlarm::isInstalled));
      assertThat(node.exec("nft list ruleset"))
          .containsOnlyOnce("jump traffic_in")
          .containsOnlyOnce("hook forward")
          .containsOnlyOnce("hook postrouting");

      assertThat(connectFromPod()).isEqualTo(EchoServer.REFUSED);
      await().atMost(Duration.ofSeconds(5)).until(() -> traffic.get() == 1);
      assertThat(alarms).hasValue(0);
    }
  }

  @Test
  void packetsSkipTheTrafficAlarmUntilItIsArmedAgain() {
    try (var kernel = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var kind = NftQuotaTrafficDetector.TRAFFIC;
      var alarm = kind.arm(node.commands(), () -> null, TIMING, alarms::incrementAndGet);
      kernel.onQuotaDepleted(NftTableName.MONITOR.shortName(), kind.quota(), alarm::fire);
      await().until(alarm::isInstalled);

      connectFromPod();
      await().until(() -> !node.exec("nft list ruleset").contains("jump traffic comment"));
      assertThat(alarms).hasValue(1);

      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> {
            connectFromPod();
            return alarms.get() == 2;
          });
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "flush"})
  void restoresItsRulesWhenTheSharedTableLosesThem(String command) {
    try (var kernel = node.inside(() -> new NetlinkChangeMonitor(Set.of()))) {
      var kind = NftQuotaTrafficDetector.TRAFFIC;
      var alarm = kind.arm(node.commands(), () -> null, TIMING, alarms::incrementAndGet);
      kernel.onQuotaDepleted(NftTableName.MONITOR.shortName(), kind.quota(), alarm::fire);
      kernel.onTableChange(NftTableName.MONITOR.shortName(), _ -> alarm.verify());
      await().until(alarm::isInstalled);

      node.exec("nft %s table inet selvedge-monitor".formatted(command));

      await("the loss is noticed").until(() -> !alarm.isInstalled());
      await().atMost(Duration.ofSeconds(30)).until(alarm::isInstalled);
      var ruleset = node.exec("nft -a list ruleset");
      await("its own change starts no further installation")
          .during(Duration.ofSeconds(1))
          .until(() -> alarm.isInstalled() && node.exec("nft -a list ruleset").equals(ruleset));
      connectFromPod();
      await().until(() -> alarms.get() == 1);
    }
  }

  @Test
  void retriesFailedInstallation(@TempDir Path directory) {
    var failsOnce =
        "test -e %s || { touch %1$s; exit 1; }; exec \"$@\"".formatted(directory.resolve("failed"));
    var commands = new CommandRunner(List.of("sh", "-c", failsOnce, "sh")).inNamespace(node.path());
    var alarm = NftQuotaTrafficDetector.TRAFFIC.arm(commands, () -> null, TIMING, () -> {});
    await().until(alarm::isInstalled);
    assertThat(directory.resolve("failed")).exists();
  }

  private String connectFromPod() {
    return pod.inside(() -> EchoServer.connect(null, "198.51.100.2", 9));
  }
}
