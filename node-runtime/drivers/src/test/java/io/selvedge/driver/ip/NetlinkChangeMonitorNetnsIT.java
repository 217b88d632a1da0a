// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.TokenBucketRate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link NetlinkChangeMonitor} with events from a real kernel. */
@Tag("kernel")
class NetlinkChangeMonitorNetnsIT {
  private static final String TABLE =
      """
      table inet selvedge {
        set ports { type inet_service; elements = { 1, 2 }; }
        chain authorize { tcp dport @ports accept; }
      }
      """;

  private final NetworkNamespace node = NetworkNamespace.create("machine-k");
  private final AtomicInteger changes = new AtomicInteger();
  private final AtomicInteger foreign = new AtomicInteger();

  @AfterEach
  void deleteNamespace() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "delete element inet selvedge ports { 1 }",
        "flush chain inet selvedge authorize",
        "insert rule inet selvedge authorize accept",
        "add table inet selvedge { flags dormant; }",
        "flush ruleset"
      })
  void reportsChangesToManagedTable(String command) {
    try (var _ = startMonitor()) {
      node.exec("nft -f -", command);

      await().until(() -> changes.get() > 0);
      assertThat(foreign).hasValue(0);
    }
  }

  @Test
  void reportsForeignRulesAndIgnoresAddedSetElements() {
    try (var kernel = startMonitor()) {
      node.exec("nft -f -", "add element inet selvedge ports { 3 }");
      node.exec("iptables -A FORWARD -j DROP");
      await().until(() -> foreign.get() > 0);
      awaitIdle(kernel);
      int before = foreign.get();
      node.exec("iptables -F");

      await().until(() -> foreign.get() > before);
      awaitIdle(kernel);
      assertThat(changes).hasValue(0);
    }
  }

  @Test
  void routesOfTunnelsConcernOnlyThePaths() {
    node.exec("ip link set lo up");
    try (var kernel = startMonitor()) {
      var pathLosses = new AtomicInteger();
      kernel.onPathRouteLoss(pathLosses::incrementAndGet);
      kernel.onRouteLoss(220, () -> {});
      long host = kernel.hostRevision();
      long routing = kernel.routingRevision();

      node.exec("ip route add 10.244.2.0/24 dev lo table 220 proto static");
      node.exec("ip route add 10.244.2.0/24 dev lo table 219 proto 83");
      node.exec("ip route del 10.244.2.0/24 table 219");

      await().until(() -> pathLosses.get() > 0);
      awaitIdle(kernel);
      assertThat(changes).hasValue(0);
      assertThat(kernel.routingRevision()).isNotEqualTo(routing);
      assertThat(kernel.hostRevision()).isEqualTo(host);
    }
  }

  /** The first event blocks the monitor's thread, so that the later ones overflow its socket. */
  @Test
  void notifiesListenersOfEventsThatWereLost() {
    try (var kernel = startMonitor()) {
      var blocked = new CompletableFuture<Boolean>();
      var routeLosses = new AtomicInteger();
      kernel.onLinkChange(_ -> blocked.join());
      kernel.onRouteLoss(220, routeLosses::incrementAndGet);
      var script = new StringBuilder("link set lo alias blocks\n");
      for (int i = 0; i < 10_000; i++) {
        script.append("route add blackhole 10.%d.%d.0/24\n".formatted(i / 256, i % 256));
      }
      node.exec("ip -batch -", script.toString());

      blocked.complete(true);

      await().until(() -> changes.get() > 0 && foreign.get() > 0 && routeLosses.get() > 0);
      var last = new AtomicLong();
      await().until(() -> last.getAndSet(kernel.routingRevision()) == last.get());
    }
  }

  @Test
  void driversStartNoProgramUntilKernelReportsChange(@TempDir Path directory) throws IOException {
    var starts = Files.createFile(directory.resolve("starts"));
    var counted =
        new CommandRunner(List.of("sh", "-c", "echo >>$0; exec \"$@\"", starts.toString()))
            .inNamespace(node.path());
    try (var kernel = startMonitor()) {
      var probe = new ProbePodNamespace(counted, node.name() + "-probe");
      var sysctls = new TreeSet<>(List.of("net.ipv4.conf.lo.arp_ignore"));
      var ip = new IpCommandDriver(counted, sysctls, new TreeSet<>(), probe, kernel::hostRevision);
      var paths = new TunnelRouteDriver(counted, kernel::routingRevision);
      var nft = new NftDriver(counted, kernel::nftablesRevision);
      long firstPass = 0;
      for (int pass = 0; pass < 3; pass++) {
        for (var driver : List.of(ip, paths, nft)) {
          assertThat(driver.observe()).isNotNull();
          assertThat(driver.findConflict()).isNull();
        }
        assertThat(nft.read()).isEmpty();
        firstPass = pass == 0 ? Files.size(starts) : firstPass;
      }
      var otherTable = new CompletableFuture<Boolean>();
      kernel.onTableChange("other", _ -> otherTable.complete(true));
      node.exec("nft add table ip other");
      await().until(otherTable::isDone);
      awaitIdle(kernel);
      assertThat(nft.observe()).isNotEmpty();
      assertThat(starts).isNotEmptyFile().hasSize(firstPass);

      node.exec("sysctl -qw net.ipv4.conf.lo.arp_ignore=2");
      assertThat(ip.observe())
          .as("a change without an event")
          .anyMatch(each -> each.key().endsWith("2"));

      // The drivers must see these changes even before the monitor has read the events.
      var blocked = new CompletableFuture<Boolean>();
      kernel.onLinkChange(_ -> blocked.join());
      try {
        node.exec("ip link set lo alias blocks");
        node.exec("ip route add 10.244.0.0/16 dev lo table 219 proto 83");
        assertThat(ip.findConflict()).isNull();
        node.exec("ip route add 10.244.2.0/24 dev lo table 219");
        assertThat(ip.findConflict()).asString().contains("10.244.2.0/24");
        assertThat(nft.observe()).isNotEmpty();
        node.exec("nft flush ruleset");
        assertThat(nft.observe()).isEmpty();
      } finally {
        blocked.complete(true);
      }
    }
  }

  private NetlinkChangeMonitor startMonitor() {
    node.exec("nft -f -", TABLE);
    var rate = new TokenBucketRate(100, 1, 100);
    var kernel =
        node.inside(() ->
            new NetlinkChangeMonitor(
                Set.of(), Duration.ZERO, new DualTokenBucketThrottle(rate, rate)));
    await().until(() -> kernel.changes() > 0);
    awaitIdle(kernel);
    kernel.onChange(changes::incrementAndGet);
    kernel.onForeignRule(foreign::incrementAndGet);
    return kernel;
  }

  private static void awaitIdle(NetlinkChangeMonitor kernel) {
    var last = new AtomicLong();
    await()
        .during(Duration.ofMillis(500))
        .until(() -> last.getAndSet(kernel.changes()) == last.get());
  }
}
