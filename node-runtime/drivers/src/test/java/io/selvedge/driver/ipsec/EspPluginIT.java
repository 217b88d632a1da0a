// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciMessage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the ESP plugin does beyond the contract, between two real IKE daemons. */
@Tag("kernel")
class EspPluginIT {
  private static final String IPV4_PEER = "10.9.0.2";

  @TempDir Path dir;
  private End left;
  private End right;

  static String runTests(String... arguments) throws IOException {
    var command = new ArrayList<>(List.of("../esp-plugin/test/run"));
    command.addAll(List.of(arguments));
    return CharonNamespace.run(command, "");
  }

  @BeforeEach
  void createLink() throws IOException {
    left = new End(1);
    right = new End(2);
    CharonNamespace.connect(left.namespace, right.namespace);
    for (var end : List.of(left, right)) {
      end.shell(
          """
          ip address add 10.9.0.N/24 dev wan; ip address add fd09::N/64 dev wan nodad
          ip address add 10.50.N.1/32 dev lo; ip address add fd50:N::1/128 dev lo nodad
          ip link set wan up
          """
              .replace("N", "" + end.number));
    }
  }

  @AfterEach
  void stop() throws IOException {
    try (var _ = left.namespace;
        var _ = right.namespace) {
      left.charon.stop();
      right.charon.stop();
    }
  }

  @Test
  void passesUnitTests() throws IOException {
    assertThat(runTests("unit")).contains("passed: never_repeats_a_nonce");
  }

  /** An MTU of 1,300 makes the kernel refuse to segment, because the datagrams need fragments. */
  @ParameterizedTest
  @CsvSource({
    "10.9.0.2, 1500, yes, USERSPACE",
    "fd09::2, 1500, yes, USERSPACE",
    "10.9.0.2, 1300, yes, USERSPACE",
    "fd09::2, 1300, yes, LIBIPSEC",
    "10.9.0.2, 1500, no, USERSPACE"
  })
  void transfersBothFamilies(String peer, int mtu, String offload, EspBackend peerEsp)
      throws IOException {
    left.shell("ip link set wan mtu " + mtu);
    right.shell("ip link set wan mtu " + mtu);
    left.useDaemon(
        """
        echo 'charon { plugins { selvedge-esp { offload = %s\n} } }' >>"$STRONGSWAN_CONF"
        export LD_PRELOAD=%s
        """
            .formatted(offload, left.charon.settings().checkoutPlugin()));
    right.charon = new CharonSupervisor(right.charon.settings(), peerEsp);
    connect(peer, "rekey_time", "1h");

    left.namespace.assertEchoes(right.namespace, "10.50.2.1", 5, dir);
    left.namespace.assertEchoes(right.namespace, "[fd50:2::1]", 5, dir);

    long frames = Long.parseLong(left.shell("cat /sys/class/net/ipsec0/statistics/tx_packets"));
    assertThat(frames < left.child().number("packets-out"))
        .as("the device has passed several packets at once")
        .isEqualTo(offload.equals("yes"));
  }

  @ParameterizedTest
  @CsvSource({"rekey_time, 2s", "rekey_packets, 500", "rekey_bytes, 50000"})
  void rekeysAtTheEndOfEachLifetimeWithoutLoss(String limit, String value) throws IOException {
    connect(
        IPV4_PEER,
        limit,
        value,
        "life_time",
        "1h",
        "rand_time",
        "0",
        "life_bytes",
        "1000000",
        "rand_bytes",
        "0",
        "life_packets",
        "10000",
        "rand_packets",
        "0");

    assertThat(left.shell("fping -q -c 2500 -i 0 -p 2 -t 5000 10.50.2.1 2>&1"))
        .contains("2500/2500/0%");
    assertThat(left.child().number("uniqueid")).isGreaterThan(2);
  }

  @Test
  void replacesExpiredSaAndRemovesRoutesWithTheLastSa() throws IOException {
    connect(IPV4_PEER, "rekey_time", "0", "life_time", "3s", "rand_time", "0");
    eventually(() ->
        assertThat(Files.readString(left.charon.settings().log()))
            .contains("closing expired CHILD_SA"));
    eventually(() ->
        assertThat(left.shell("ip route show table 220")).contains("10.50.2.0/24 dev ipsec0"));

    left.call("terminate", ViciMessage.builder().put("ike", "test"));

    eventually(() ->
        assertThat(left.shell("ip route show table 220; ip -6 route show table 220")).isEmpty());
  }

  @Test
  void followsPeerToNewNatPortWithoutIkeMessage() throws IOException {
    connect(IPV4_PEER, "rekey_time", "1h");
    left.shell(
        """
        nft 'table ip nat {
          chain out { type filter hook postrouting priority 0; udp sport 4500 udp sport set 3000; }
          chain in { type filter hook prerouting priority 0; udp dport 4500 drop; udp dport 3000 udp dport set 4500; }
        }'
        """);

    assertThat(left.shell("ping -c 3 -i 0.1 -w 10 10.50.2.1")).contains(" 3 received");
    assertThat(right.sa().number("remote-port")).isEqualTo(3000);
  }

  @Test
  void logsDroppedPackets() throws IOException {
    connect(IPV4_PEER, "rekey_time", "1h");
    left.shell("printf '%%040d' 1 | socat -u - UDP-SENDTO:%s:4500".formatted(IPV4_PEER));

    eventually(() ->
        assertThat(Files.readString(right.charon.settings().log()))
            .contains("packets dropped since the start: unknown-spi=1"));
    assertThat(EspDropCounters.read(List.of(right.charon.settings())))
        .containsEntry("unknown-spi", 1L);
  }

  /** The responder's new route captures its own IKE response, because of the outer addresses. */
  @Test
  void dropsItsOwnPacketsInsteadOfEncryptingThemForever() throws IOException {
    left.shell("ip route add 10.50.2.1 via 10.9.0.2 src 10.50.1.1");
    right.shell("ip route add 10.50.1.1 via 10.9.0.1");
    right.load("%any");
    left.load("10.50.2.1");

    left.call("initiate", ViciMessage.builder().put("child", "test").put("timeout", "-1"));

    eventually(() ->
        assertThat(Files.readString(right.charon.settings().log())).contains("routing-loop="));
  }

  /** A suspended daemon is a daemon without CPU time, whose queues fill up. */
  @ParameterizedTest
  @CsvSource({"1, 10.50.2.1:9", "2, 10.9.0.2:4500"})
  void fullDataQueueDropsNoControlPacket(int overloaded, String flooded) throws IOException {
    connect(IPV4_PEER, "rekey_time", "1h");
    long pid = Objects.requireNonNull((overloaded == 1 ? left : right).charon.process()).pid();

    var replies =
        left.shell(
            """
            nft 'table ip control { chain out { type filter hook output priority 0; ip dscp cs1 meta priority set "5e1e:0"; }; }'
            kill -STOP %d
            tr '\\0' x </dev/zero | head -c 2000000 | socat -u -b 100 - UDP-SENDTO:%s
            ping -c 1 -W 3 10.50.2.1 >/dev/null && echo data &
            ping -c 1 -W 3 -Q 0x20 10.50.2.1 >/dev/null && echo control &
            sleep 1; kill -CONT %1$d; wait
            """
                .formatted(pid, flooded));

    assertThat(replies).isEqualTo("control");
  }

  @Test
  void fallsBackToLibipsecWithReason() throws IOException {
    left.useDaemon("");

    left.charon.ensureRunning();

    assertThat(left.charon.esp()).isEqualTo(EspBackend.LIBIPSEC);
    assertThat(left.charon.selection().fallbackReason())
        .startsWith("the ESP plugin failed to start: ")
        .contains("not found");
    assertThat(left.charon.ensureRunning()).as("replaced the daemon").isFalse();
  }

  @Test
  void keepsPluginAfterOneFailedStart() throws IOException {
    left.useDaemon(
        "mkdir %s && exit 1\nexport LD_PRELOAD=%s\n"
            .formatted(dir.resolve("failed"), left.charon.settings().checkoutPlugin()));

    left.charon.ensureRunning();

    assertThat(dir.resolve("failed")).exists();
    assertThat(left.charon.esp()).isEqualTo(EspBackend.USERSPACE);
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofSeconds(30)).untilAsserted(assertion);
  }

  /** Establishes a tunnel. The arguments are names and values for the initiator's CHILD_SA. */
  private void connect(String peer, String... settings) throws IOException {
    right.load("%any");
    left.load(peer, settings);
    left.call("initiate", ViciMessage.builder().put("child", "test").put("timeout", "20000"));
    assertThat(left.charon.selection()).isEqualTo(new ActiveEspBackend(EspBackend.USERSPACE, null));
  }

  private final class End {
    final int number;
    final CharonNamespace namespace;
    CharonSupervisor charon;

    End(int number) throws IOException {
      this.number = number;
      namespace = CharonNamespace.create("esp" + number);
      charon = supervisor(Path.of("/usr/sbin/charon-systemd"));
    }

    private CharonSupervisor supervisor(Path binary) {
      var settings = new CharonSettings(dir.resolve("end" + number), binary, namespace.prefix());
      return new CharonSupervisor(settings, EspBackend.USERSPACE);
    }

    /** Replaces the daemon with a script that runs some commands first. */
    void useDaemon(String commands) throws IOException {
      var script = dir.resolve("daemon" + number);
      Files.writeString(script, "#!/bin/sh\n" + commands + "exec /usr/sbin/charon-systemd\n");
      Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
      charon = supervisor(script);
    }

    String shell(String script) throws IOException {
      return namespace.exec(script, "sh", "-e").strip();
    }

    void load(String peer, String... settings) throws IOException {
      charon.ensureRunning();
      var child =
          ViciMessage.builder()
              .list("local_ts", selectors(number))
              .list("remote_ts", selectors(3 - number))
              .list("esp_proposals", List.of("aes128gcm16"));
      for (int i = 0; i < settings.length; i += 2) {
        child.put(settings[i], settings[i + 1]);
      }
      var auth = ViciMessage.builder().put("auth", "psk").build();
      var connection =
          ViciMessage.builder()
              .list("remote_addrs", List.of(peer))
              .list("proposals", List.of("aes128gcm16-prfsha256-ecp256"))
              .put("mobike", "no")
              .section("local", auth)
              .section("remote", auth)
              .section("children", ViciMessage.builder().section("test", child.build()).build());
      call("load-shared", ViciMessage.builder().put("type", "IKE").put("data", "only a test"));
      call("load-conn", ViciMessage.builder().section("test", connection.build()));
    }

    private static List<String> selectors(int number) {
      return List.of("10.50.%d.0/24".formatted(number), "fd50:%d::/64".formatted(number));
    }

    void call(String command, ViciMessage.Builder request) throws IOException {
      try (var vici = new ViciClient(charon.socket(), Duration.ofSeconds(30))) {
        vici.call(command, request.build());
      }
    }

    ViciMessage sa() throws IOException {
      try (var vici = new ViciClient(charon.socket(), Duration.ofSeconds(30))) {
        return vici.stream("list-sas", "list-sa", ViciMessage.EMPTY).getFirst().section("test");
      }
    }

    /** Returns the newest CHILD_SA. */
    ViciMessage child() throws IOException {
      return List.copyOf(sa().section("child-sas").sections().values()).getLast();
    }
  }
}
