// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.devtools.DevTools;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.testkit.FirewallTestHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Plants one fault at a time, and tests that {@code doctor} prints one problem with the right
 * cause, that the other views agree, and that the printed fix repairs it. Requires root.
 */
@Tag("lab")
class SingleFaultsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String COMMAND = "  fix: run: ";
  private static LabUnderTest fabric;

  @BeforeAll
  static void start() {
    fabric = LabUnderTest.up("faults");
  }

  @AfterAll
  static void stop() {
    fabric.close();
  }

  /** The last column is the action that the fix describes, if the fix is no command. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
"""
edge1  | nft 'add table inet shop; add chain inet shop forward { type filter hook forward priority 0; policy drop; }' | edge1: firewall: .*inet shop.* blocks pod traffic |
edge4  | start-firewalld                                                    | edge4: firewall: .*firewalld.* blocks        |
edge3  | ufw --force enable                                                 | edge3: firewall: .*ufw.* blocks              |
cloud1 | iptables -P FORWARD DROP                                           | cloud1: firewall: .*iptables.* blocks pod    |
edge2  | iptables -A INPUT -s 100.64.0.0/10 ! -i tailscale0 -j DROP         | edge2: firewall: .*iptables.* blocks gossip  |
edge2  | echo {} > FILES/cni/net.d/00-other.conflist                        | edge2: cni: .*00-other.conflist              |
edge3  | tc qdisc add dev cni0 root pfifo limit 0                           | edge3: .*; the cause is unknown              | tc qdisc del dev cni0 root
edge3  | ip route del default                                               | site plant-b \\(edge3\\) is offline          | ip route add default via 192.168.60.1
edge4  | kill -STOP AGENT                                                   | edge4: the node is not responding            | kill -CONT AGENT
edge2  | ip link set eth0 down                                              | part of site plant-a \\(edge2\\) is offline  | ip link set eth0 up; ip route add default via 192.168.50.1
""")
  void showsOneProblemInEveryViewAndRepairsIt(
      String node, String fault, String cause, @Nullable String action) throws Exception {
    awaitNoProblem();
    try (var host = new FirewallTestHost(Path.of("/run/netns", fabric.lab().netns(node).name()))) {
      // Only these two programs need the private files of that shell.
      boolean isManaged = fault.matches("start-firewalld|ufw .*");
      ThrowingConsumer<String> shell =
          isManaged ? host::run : line -> fabric.run(node, "sh", "-c", withValues(line, node));
      shell.accept(fault);
      if (isManaged) {
        fabric.run(node, "conntrack", "--flush"); // As after a reboot.
      }

      var doctor = new AtomicReference<String>("");
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(3))
          .during(Duration.ofSeconds(6))
          .untilAsserted(() -> {
            doctor.set(selvedge("doctor"));
            assertThat(problems(doctor.get())).singleElement().asString().containsPattern(cause);
            assertViewsAgree(node, doctor.get());
          });
      fabric.logMeasurement(doctor.get());
      assertThat(problems(doctor.get()).getFirst()).hasSizeLessThanOrEqualTo(140);

      if (doctor.get().contains("run 'selvedge doctor' on the node")) {
        doctor.set(selvedgeOn(node, "doctor")); // The firewall also blocks the cloud's query.
      }
      var printed = doctor.get().lines().filter(line -> line.startsWith(COMMAND)).findFirst();
      shell.accept(action == null ? printed.orElseThrow().substring(COMMAND.length()) : action);
      awaitNoProblem();
    } finally {
      fabric.run(
          node,
          "sh",
          "-c",
          "for t in 'inet shop' 'inet firewalld' 'ip filter' 'ip6 filter'; do"
              + " nft \"add table $t; delete table $t\"; done");
    }
  }

  private static void assertViewsAgree(String node, String doctor) throws IOException {
    var states = states(doctor);
    assertThat(states)
        .hasSize(5)
        .filteredOn(each -> !each.endsWith(" healthy"))
        .singleElement()
        .asString()
        .startsWith(node);
    assertThat(states(selvedge("get", "nodes"))).isEqualTo(states);
    var status = selvedge("status");
    assertThat(states(status)).isEqualTo(states);
    assertThat(problems(status)).isEqualTo(problems(doctor));
    var metrics = fabric.query("cloud1", "metrics").lines().toList();
    assertThat(metrics).filteredOn(line -> line.startsWith("selvedge_problem{")).hasSize(1);
    assertThat(metrics)
        .filteredOn(line -> line.startsWith("selvedge_node_unhealthy{"))
        .singleElement()
        .asString()
        .contains(node);
  }

  private static void awaitNoProblem() {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> {
          var doctor = selvedge("doctor");
          assertThat(doctor).contains("5 of 5 nodes are healthy");
          assertThat(problems(doctor)).isEmpty();
        });
  }

  private static String withValues(String command, String node) {
    return command
        .replace("FILES", fabric.lab().files().resolve("nodes/" + node).toString())
        .replace("AGENT", String.valueOf(fabric.lab().process(node).pid().orElseThrow()));
  }

  private static List<String> problems(String output) {
    return output.lines().filter(line -> line.matches("[!-] .*")).toList();
  }

  /** Returns the name and the health of each node in a table. */
  private static List<String> states(String output) {
    return Pattern.compile("(?m)^(\\w+\\d) +(healthy|degraded|down|offline|unknown)\\b")
        .matcher(output)
        .results()
        .map(row -> row.group(1) + " " + row.group(2))
        .toList();
  }

  private static String selvedge(String... words) {
    return selvedgeOn("cloud1", words);
  }

  private static String selvedgeOn(String node, String... words) {
    var arguments = new ArrayList<>(List.of(words));
    arguments.add("--config=" + fabric.lab().files().resolve("nodes/" + node + "/node.conf"));
    return ProcessRunner.run(JvmCommand.of(DevTools.class.getName(), arguments), "").out();
  }
}
