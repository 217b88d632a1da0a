// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the script of the connectivity test's pods on real sockets, without privileges. */
@Tag("kernel")
class ProbeScriptNetnsIT {
  private static final String PREFIX = "probe" + ProcessHandle.current().pid();
  private static final List<String> SERVER_ADDRESSES = List.of("10.9.2.2", "fd09:2::2");

  private final Netns client = new Netns(PREFIX + "c");
  private final Netns router = new Netns(PREFIX + "r");
  private final Netns server = new Netns(PREFIX + "s");
  @TempDir private Path directory;

  @BeforeEach
  void startServerBehindRouter() throws IOException {
    for (var netns : List.of(client, router, server)) {
      var _ = ProcessRunner.runOrThrow(List.of("ip", "netns", "add", netns.name()), "");
    }
    var _ =
        router.runOrThrow(
            "sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1");
    attach(client, 1);
    attach(server, 2);
    var _ = server.start(directory.resolve("server.log"), command("serve", "8080", "8081"));
    assertThat(probe(20, "a open tcp 10.9.2.2 8081", "b open tcp fd09:2::2 8081"))
        .containsExactly("a ok", "b ok");
  }

  @AfterEach
  void deleteNamespaces() {
    for (var netns : List.of(client, router, server)) {
      netns.pids().forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
      var _ = ProcessRunner.run(List.of("ip", "netns", "delete", netns.name()), "");
    }
  }

  @Test
  void openProbesNeedAnEchoAndClosedProbesNeedItsAbsence() {
    router.nft(filter("th dport 8081 drop"));

    assertThat(
            probe(
                0,
                "a open udp 10.9.2.2 8080",
                "b open udp fd09:2::2 8080",
                "c open tcp 10.9.2.2 9",
                "d open udp 10.9.2.2 8081",
                "e open tcp 10.9.2.2 8081",
                "f closed udp 10.9.2.2 8081",
                "g closed tcp 10.9.2.2 8080",
                "h closing udp fd09:2::2 8080",
                "i open dns localhost 127.0.0.1",
                "j open dns 10.9.2.2 10.9.2.3"))
        .containsExactly(
            "a ok",
            "b ok",
            "c fail Connection refused",
            "d fail 0 of 32 bytes were echoed",
            "e fail no response within 4 s",
            "f ok",
            "g fail the server responded",
            "h fail the server responded",
            "i ok",
            "j fail resolved to 10.9.2.2 instead of 10.9.2.3");
  }

  @Test
  void mtuProbesPassOnlyIfTheRouterReportsASmallerMtu() {
    router.ip(
        List.of(
            "route replace 10.9.2.2/32 dev link2 mtu lock 1300",
            "route replace fd09:2::2/128 dev link2 mtu lock 1300"));
    router.nft(
        """
        table inet hide {
          chain output { type filter hook output priority 0; icmp type destination-unreachable drop; icmpv6 type packet-too-big drop; }
        }
        """);
    assertThat(
            probe(
                0,
                "a open mtu 10.9.2.2 8080",
                "b open mtu fd09:2::2 8080",
                "c open bulk 10.9.2.2 8080"))
        .containsExactly(
            "a fail packets of 1500 bytes are lost",
            "b fail packets of 1500 bytes are lost",
            "c fail the transfer stalled after 0 of 262144 bytes");

    router.nft("delete table inet hide");
    for (var address : SERVER_ADDRESSES) {
      assertThat(
              probe(
                  20,
                  "a open mtu %s 8080".formatted(address),
                  "b open bulk %s 8080".formatted(address)))
          .containsExactly("a ok 1300 bytes", "b ok");
    }
  }

  private void attach(Netns pod, int net) {
    router.ip(
        Stream.of(
                "link add link# type veth peer eth0 netns " + pod.name(),
                "address add 10.9.#.1/24 dev link#",
                "address add fd09:#::1/64 dev link# nodad",
                "address add fe80::1/64 dev link# nodad",
                "link set link# up")
            .map(line -> line.replace("#", "" + net))
            .toList());
    pod.ip(
        Stream.of(
                "link set lo up",
                "address add 10.9.#.2/24 dev eth0",
                "address add fd09:#::2/64 dev eth0 nodad",
                "link set eth0 up",
                "route add default via 10.9.#.1",
                "route add ::/0 via fd09:#::1")
            .map(line -> line.replace("#", "" + net))
            .toList());
  }

  private static String filter(String rule) {
    return "table inet test {\nchain forward {\ntype filter hook forward priority 0;\nmeta l4proto { tcp, udp } %s\n}\n}\n"
        .formatted(rule);
  }

  private List<String> probe(int seconds, String... probes) {
    var arguments = new ArrayList<>(List.of("probe", "/dev/shm/result", "" + seconds));
    arguments.addAll(List.of(probes));
    return client
        .runOrThrow(command(arguments.toArray(String[]::new)))
        .lines()
        .map(String::strip)
        .sorted()
        .toList();
  }

  /** Returns a command that runs the script like a pod does, and then prints the result file. */
  private static String[] command(String... arguments) {
    var wrapper =
        "mount -t tmpfs shm /dev/shm && setpriv --reuid=65534 --regid=65534 --clear-groups"
            + " --no-new-privs \"$@\" && cat /dev/shm/result";
    return Stream.concat(
            Stream.of(
                "sh",
                "-c",
                wrapper,
                "pod",
                "bash",
                "-c",
                ConnectivityTestManifests.SCRIPT,
                "probe"),
            Stream.of(arguments))
        .toArray(String[]::new);
  }
}
