// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciMessage;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the ESP plugin queues and coalesces the packets of pods. The right daemon acts as two
 * peers: a remote peer with the pods 10.50.2.0/24, and a LAN peer with the pods 10.50.3.0/24.
 */
@Tag("kernel")
class EspPluginQueuesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Defines {@code send COUNT BYTES FROM TO}, which sends datagrams of one flow to port 9. */
  private static final String FUNCTIONS =
      """
      send() { head -c $(($1 * $2)) /dev/zero >"$DIR/data$1"; socat -u -b $2 "OPEN:$DIR/data$1" "UDP:$4:9,bind=$3"; }
      """;

  @TempDir Path dir;
  private End left;
  private End right;

  @BeforeEach
  void createLink() throws IOException {
    left = new End("left");
    right = new End("right");
    CharonNamespace.connect(left.namespace, right.namespace);
    left.addAddresses("10.9.0.1/24", "10.50.1.2", "10.50.1.18", "fd50:1::2", "fd50:1::12");
    right.addAddresses(
        "10.9.0.2/24", "10.9.0.3/24", "10.50.2.1", "10.50.2.2", "10.50.3.2", "fd50:2::2");
    right.shell(
        """
        nft 'table inet sink {
          counter frames {}
          chain in { type filter hook input priority 0; udp dport 9 counter name frames drop; }
        }'
        """);
  }

  @AfterEach
  void stop() throws IOException {
    try (var _ = left.namespace;
        var _ = right.namespace) {
      left.charon.stop();
      right.charon.stop();
    }
  }

  /** A suspended daemon is a daemon without CPU time, whose queues fill up. */
  @Test
  void fullQueueDropsOnlyPacketsOfItsPod() throws IOException {
    connect(4500);

    var replies =
        left.shell(
            """
            nft 'table ip nested { chain out { type filter hook output priority 0; ip dscp cs1 meta priority set "5e1d:100"; }; }'
            kill -STOP %d
            send 2000 100 10.50.1.2 10.50.2.2; send 2000 100 [fd50:1::2] [fd50:2::2]
            try() { name=$1; shift; ping -c 1 -W 3 "$@" >/dev/null && echo $name & }
            try flooder4 -I 10.50.1.2 10.50.2.2; try flooder6 -I fd50:1::2 fd50:2::2
            try other4 -I 10.50.1.18 10.50.2.2; try other6 -I fd50:1::12 fd50:2::2
            try nested -Q 0x20 -I 10.50.1.2 10.50.2.2
            sleep 1; kill -CONT %1$d; wait
            """
                .formatted(left.pid()));

    assertThat(replies.lines()).containsExactlyInAnyOrder("other4", "other6", "nested");
  }

  /** A TOS in a control message would reset the priority, so one ping has ECN. */
  @Test
  void nestedTunnelPassesEachPodsQueueAsPriority() throws IOException {
    connect(HostNetworkSettings.END_TO_END_PORT);

    var seen =
        left.shell(
            """
            nft 'table ip seen {
              set packets { typeof meta priority . ip ecn; flags dynamic; }
              chain out { type filter hook output priority 0; udp sport 4520 @th,64,32 != 0 add @packets { meta priority . ip ecn }; }
            }'
            ping -c 1 -w 10 -I 10.50.1.2 10.50.2.2; ping -c 1 -w 10 -I 10.50.1.18 -Q 2 10.50.2.2
            nft list set ip seen packets
            """);

    assertThat(seen)
        .contains(
            "5e1d:%x . not-ect".formatted(0x0a320102 % 31 << 8),
            "5e1d:%x . ect0".formatted(0x0a320112 % 31 << 8));
  }

  /** The uplink's FIFO could store the whole flood, and would need minutes to send it. */
  @Test
  void floodedUplinkKeepsShortQueueAndAffectsNoOtherPodOrPeer() throws IOException {
    connect(4500);
    left.shell(
        """
        tc qdisc add dev wan root handle 1: htb default 1
        tc class add dev wan parent 1: classid 1:1 htb rate 2mbit quantum 1500
        tc qdisc add dev wan parent 1:1 handle 2: pfifo limit 100000
        tc class add dev wan parent 1: classid 1:2 htb rate 10gbit quantum 60000
        tc filter add dev wan parent 1: protocol ip u32 match ip dst 10.9.0.3 flowid 1:2
        """);

    var output =
        left.shell(
            """
            while [ ! -e "$DIR/stop" ]; do send 100 1200 10.50.1.2 10.50.2.2; sleep 0.01; done >/dev/null 2>&1 &
            trap 'touch "$DIR/stop"; wait' EXIT
            sent() { tc -s qdisc show dev wan parent 1:1 | awk '$1 == "Sent" { print $2 }'; }
            for _ in $(seq 300); do [ $(sent) -lt 600000 ] || break; sleep 0.1; done
            tc -s qdisc show dev wan parent 1:1
            echo other pod: $(fping -q -c 10 -p 50 -t 3000 -b 1200 -S 10.50.1.18 10.50.2.2 2>&1)
            echo LAN peer: $(fping -q -c 50 -p 10 -t 3000 -b 1200 -S 10.50.1.2 10.50.3.2 2>&1)
            """);

    assertThat(number("Sent (\\d+) bytes", output)).isGreaterThanOrEqualTo(600_000);
    assertThat(number("backlog \\S+ (\\d+)p", output)).as("packets of 5 ms each").isLessThan(50);
    assertThat(output)
        .contains("other pod: 10.50.2.2 : xmt/rcv/%loss = 10/10/0%")
        .contains("LAN peer: 10.50.3.2 : xmt/rcv/%loss = 50/50/0%");
  }

  /** The receiving daemon is suspended, so that it finds the whole burst in its socket. */
  @Test
  void coalescesUdpForPodsButNotForNodes() throws IOException {
    connect(4500);
    var oldest = right.shell("{ echo 6.2; uname -r; } | sort -V | head -n 1");
    boolean kernelAcceptsFrames = oldest.equals("6.2");

    left.shell(
        """
        kill -STOP %d
        send 20 64 10.50.1.2 10.50.2.1; send 20 64 10.50.1.2 10.50.2.2
        ping -c 1 -W 0.2 -I 10.50.1.2 10.50.2.2 || kill -CONT %1$d
        ping -c 1 -w 10 -I 10.50.1.2 10.50.2.2
        """
            .formatted(right.pid()));

    assertThat(number("packets (\\d+)", right.shell("nft list counter inet sink frames")))
        .isBetween(21L, kernelAcceptsFrames ? 30 : 40L);
  }

  private static long number(String pattern, String text) {
    var match = Pattern.compile(pattern).matcher(text);
    assertThat(match.find()).as("%s in %s", pattern, text).isTrue();
    return Long.parseLong(match.group(1));
  }

  private void connect(int leftPort) throws IOException {
    var leftPods = List.of("10.50.1.0/24", "fd50:1::/64");
    right.start(4500);
    left.start(leftPort);
    right.load("any", "%any", List.of("10.50.2.0/23", "fd50:2::/64"), leftPods);
    left.load("remote", "10.9.0.2", leftPods, List.of("10.50.2.0/24", "fd50:2::/64"));
    left.load("lan", "10.9.0.3", leftPods, List.of("10.50.3.0/24"));
    for (var child : List.of("remote", "lan")) {
      left.call("initiate", ViciMessage.builder().put("child", child).put("timeout", "20000"));
    }
  }

  private final class End {
    final CharonNamespace namespace;
    CharonSupervisor charon;

    End(String name) throws IOException {
      namespace = CharonNamespace.create("queues-" + name);
      charon = supervisor(4500);
    }

    private CharonSupervisor supervisor(int port) {
      return new CharonSupervisor(
          new CharonSettings(
              dir.resolve(namespace.name()),
              Path.of("/usr/sbin/charon-systemd"),
              namespace.prefix(),
              500,
              port,
              220,
              220,
              "ipsec0",
              false),
          EspBackend.USERSPACE);
    }

    void start(int port) throws IOException {
      charon = supervisor(port);
      charon.ensureRunning();
      assertThat(charon.esp()).isEqualTo(EspBackend.USERSPACE);
    }

    long pid() {
      return Objects.requireNonNull(charon.process()).pid();
    }

    void addAddresses(String... addresses) throws IOException {
      for (var address : addresses) {
        namespace.ip("address", "add", address, "dev", address.contains("/") ? "wan" : "lo");
      }
      namespace.ip("link", "set", "wan", "up");
    }

    String shell(String script) throws IOException {
      return namespace.exec(FUNCTIONS + script, "env", "DIR=" + dir, "sh", "-ef").strip();
    }

    void load(String name, String peer, List<String> local, List<String> remote)
        throws IOException {
      var child =
          ViciMessage.builder()
              .list("local_ts", local)
              .list("remote_ts", remote)
              .list("esp_proposals", List.of("aes128gcm16"));
      var auth = ViciMessage.builder().put("auth", "psk").build();
      var connection =
          ViciMessage.builder()
              .list("remote_addrs", List.of(peer))
              .list("proposals", List.of("aes128gcm16-prfsha256-ecp256"))
              .put("mobike", "no")
              .section("local", auth)
              .section("remote", auth)
              .section("children", ViciMessage.builder().section(name, child.build()).build());
      call("load-shared", ViciMessage.builder().put("type", "IKE").put("data", "only a test"));
      call("load-conn", ViciMessage.builder().section(name, connection.build()));
    }

    void call(String command, ViciMessage.Builder request) throws IOException {
      try (var vici = new ViciClient(charon.socket(), TIMEOUT)) {
        vici.call(command, request.build());
      }
    }
  }
}
