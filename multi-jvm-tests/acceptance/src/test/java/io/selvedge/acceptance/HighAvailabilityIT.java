// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabAuthorities;
import io.selvedge.lab.LabDatabase;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.testkit.FixtureResetExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Grows a fabric on real kubelets from one authority with H2 to three with PostgreSQL, and makes
 * them fail while hosts join and Communities change. cloud1 is the connector, and runs the API
 * server and the database. The site of edge4 is offline. Requires root.
 *
 * <p>With {@code -Dlab.keep=true}, the lab remains after the run, and the next run reuses it.
 */
@Tag("kubernetes")
@Tag("alone")
@ResourceLock("large-lab")
@ExtendWith(FixtureResetExtension.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HighAvailabilityIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final boolean KEEP = Boolean.getBoolean("lab.keep");
  private static final List<String> AUTHORITIES = List.of("auth1", "auth2", "auth3");
  private static final List<String> PODS = List.of("edge1-a", "edge2-a", "cloud1-a");
  private static final NetworkPartition OFFLINE = NetworkPartition.of("plant-c", null);
  private static final String CLOUD_PODS =
      "kubectl -n selvedge get pods -l app.kubernetes.io/component=cloud ";

  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION = LabLifecycleManager.of("ha", PROGRESS);

  @TempDir private static Path home;
  private static String edgeKeys = "";

  private interface Faults {
    void inject(FleetChanges changes) throws Exception;
  }

  @BeforeAll
  static void up() {
    if (!KEEP || !SESSION.exists()) {
      SESSION.down();
      SESSION
          .withKubelets()
          .up(
              LabUnderTest.checkout().resolve("examples/high-availability"),
              (_, _) -> List.of(),
              TIMEOUT);
      eventually(() -> assertThat(lab().unhealthyNodes()).isEmpty());
      lab().cut(OFFLINE);
      new LabDatabase(lab()).createWithSecret("database");
      sh("kubectl wait --for=condition=Ready=Unknown node/edge4 --timeout=3m");
    }
    sh("rm -rf %s/{*,.kube}".formatted(home));
    commands().createWorkstation();
    edgeKeys = edgeKeys();
  }

  @AfterAll
  static void down() {
    if (!KEEP) {
      SESSION.down();
    }
  }

  @Test
  @Order(1)
  void growsInPlaceAfterAFailedAttempt() throws Exception {
    sh(
        """
        kubectl -n selvedge get secret database -o json |
          jq '.metadata = {name: "wrong"} | .data.password = ("wrong" | @base64)' |
          kubectl -n selvedge apply -f -
        """);
    underLoad(
        List.of("edge1-a", "edge2-a", "auth1-a", "cloud1-a"),
        changes -> {
          var pods = sh(CLOUD_PODS + "-o name");
          assertThat(commands().selvedge("upgrade --database-secret wrong", 1))
              .contains("password");
          changes.awaitProgress(TIMEOUT);
          assertThat(sh(CLOUD_PODS + "-o name")).isEqualTo(pods);

          grow();
          changes.awaitProgress(TIMEOUT);
        });
    assertThat(lab().requireStatus("cloud1").roles())
        .containsExactlyInAnyOrder("agent", "connector");
    assertThat(lab().kubelet("cloud1").runOnHost("find /etc /var/lib -name authority.key"))
        .isEmpty();
    assertThat(
            new LabDatabase(lab())
                .query(
                    "database",
                    "SELECT DISTINCT host(client_addr) FROM pg_stat_activity JOIN pg_stat_ssl USING"
                        + " (pid) WHERE ssl"))
        .containsExactlyInAnyOrder("10.99.1.11", "10.99.1.12", "10.99.1.13");
  }

  /** The oldest member is active, so each node is active when its turn comes. */
  @Test
  @Order(2)
  void survivesThePowerLossOfEachNode() throws Exception {
    withThreeAuthorities(changes -> {
      var remaining = new ArrayList<>(AUTHORITIES);
      while (!remaining.isEmpty()) {
        var active = authorities().awaitCluster(AUTHORITIES);
        var victim = remaining.contains(active) ? active : remaining.getFirst();
        remaining.remove(victim);
        whileOff(victim, () -> changes.awaitProgress(TIMEOUT));
      }
    });
  }

  @Test
  @Order(3)
  void survivesTheIsolationOfTheActiveNode() throws Exception {
    withThreeAuthorities(changes -> {
      var victim = authorities().awaitCluster(AUTHORITIES);
      var cut = NetworkPartition.of(victim, null);
      lab().cut(cut);
      try {
        authorities().awaitCluster(without(victim));
        changes.awaitProgress(TIMEOUT);
      } finally {
        lab().heal(cut);
      }
    });
  }

  /** The node could still act, because it reaches the API server and the database. */
  @Test
  @Order(4)
  void activeNodeStopsWhenItLosesOnlyItsPeers() throws Exception {
    withThreeAuthorities(changes -> {
      var victim = authorities().awaitCluster(AUTHORITIES);
      var host = lab().netns(victim);
      host.nft(
          """
          table inet lab-peers {
            chain output { type filter hook output priority raw; oif lo accept; ip daddr 10.99.1.2 tcp dport { 5432, 6443 } accept; drop; }
          }
          """);
      try {
        authorities().awaitCluster(without(victim));
        changes.awaitProgress(TIMEOUT);

        // A process that starts in this situation must not form a cluster of its own.
        if (lab().process(victim).pid().isPresent()) {
          lab().process(victim).kill();
        }
        await()
            .during(Duration.ofSeconds(75))
            .atMost(TIMEOUT)
            .failFast(() -> assertThat(authorities().members(victim)).isEmpty())
            .until(() -> true);
      } finally {
        host.nft("delete table inet lab-peers");
      }
    });
  }

  @Test
  @Order(5)
  void survivesACrashOfTheDatabase() throws Exception {
    withThreeAuthorities(changes -> {
      var database = new LabDatabase(lab());
      changes.awaitProgress(TIMEOUT);
      database.crash();
      Await.sleep(Duration.ofSeconds(30)); // Changes and a join arrive during the outage.
      database.start();
    });
  }

  @Test
  @Order(6)
  void formsOneClusterAfterAllRestartWithoutTheApiServer() throws Exception {
    withThreeAuthorities(changes -> {
      changes.awaitProgress(TIMEOUT);
      lab().disableIntentSource();
      try {
        AUTHORITIES.forEach(node -> lab().process(node).kill());
        AUTHORITIES.forEach(node -> eventually(() -> assertThat(lab().status(node)).isNotNull()));
        Await.sleep(Duration.ofSeconds(60)); // Each node has time to form a cluster of its own.
      } finally {
        lab().restoreIntentSource();
      }
      eventually(() -> sh("kubectl get --raw /readyz"));
    });
  }

  @Test
  @Order(7)
  void commandsAndConsoleFollowTheActiveNode() throws Exception {
    withThreeAuthorities(changes -> {
      var victim = authorities().awaitCluster(AUTHORITIES);
      // Runs the console, uses its link, and prints its list of nodes whenever a line is read.
      var script =
          """
          %s >link & command=$!
          trap 'kill $command' EXIT
          until url=$(grep -o 'http://[^ ]*' link); do kill -0 $command || exit; sleep 1; done
          session=$(curl -fsS -c cookies -o /dev/null -w '%%{redirect_url}' "$url")
          while read -r; do echo $(curl -sS -m 60 -b cookies "${url%%/login*}/api/${session#*session=}/nodes?q=edge1" 2>&1); done
          """
              .formatted(commands().commandLine("console --no-browser"));
      var console =
          new ProcessBuilder(lab().shellCommand(script))
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (var requests = console.outputWriter()) {
        ThrowingRunnable consoleAnswers =
            () -> {
              requests.append('\n').flush();
              assertThat(console.inputReader().readLine()).contains("\"name\":\"edge1\"");
            };
        eventually(consoleAnswers);
        assertThat(reachesTheCloud("edge3-a")).isTrue();
        whileOff(
            victim,
            () -> {
              // The command starts during the failover.
              commands().selvedge("revoke edge3 --yes");
              eventually(() -> assertThat(reachesTheCloud("edge3-a")).isFalse());
              eventually(consoleAnswers);
              var active = authorities().awaitCluster(without(victim));
              assertThat(commands().selvedge("status")).containsPattern(active + " .*active");
            });
      }
      whileOff(
          authorities().awaitCluster(AUTHORITIES),
          () -> {
            changes.awaitProgress(TIMEOUT);
            assertThat(commands().selvedge("get enrollments")).containsPattern("edge3 +revoked");
            assertThat(reachesTheCloud("edge3-a")).isFalse();
          });
      sh("kubectl delete node edge3");
      lab().kubelet("edge3").powerOff();
    });
  }

  @Test
  @Order(8)
  void upgradeReplacesOneAuthorityAtATimeAndSurvivesAFailover() throws Exception {
    withThreeAuthorities(changes -> {
      var victim = authorities().awaitCluster(AUTHORITIES);
      var upgrade =
          CompletableFuture.supplyAsync(
              () -> commands().selvedge("upgrade --tag next --timeout 15m"),
              Thread::startVirtualThread);
      // The active node fails when the first standby node has been upgraded and has rejoined.
      await()
          .forever() // The upgrade has its own timeout.
          .pollInterval(Duration.ofMillis(500))
          .failFast(upgrade::isDone)
          .until(() -> {
            var ready = readyAuthorityImages();
            assertThat(ready).hasSizeGreaterThan(1);
            return ready.size() == 3 && ready.stream().anyMatch(image -> image.endsWith(":next"));
          });
      whileOff(victim, () -> authorities().awaitActive(without(victim)));
      assertThat(upgrade.join()).contains("0 pending");
      eventually(() ->
          assertThat(readyAuthorityImages()).hasSize(3).allMatch(image -> image.endsWith(":next")));
    });
  }

  @Test
  @Order(9)
  void edgeThatWasOfflineThroughoutReconnects() throws Exception {
    withThreeAuthorities(changes -> {
      assertThat(reachesTheCloud("edge4-a")).isFalse();
      lab().heal(OFFLINE);
      lab()
          .applyManifest(
              "line-2",
              """
              apiVersion: fabedge.io/v1alpha1
              kind: Community
              metadata: { name: line-2 }
              spec: { members: [beijing.edge1, beijing.edge4] }
              """);
      eventually(() -> assertThat(reachesTheCloud("edge4-a")).isTrue());
      lab().netns("edge4-a").runOrThrow("ping", "-c1", "-w120", lab().podAddress("edge1-a"));
      eventually(() -> assertThat(commands().selvedge("status")).containsPattern("edge4 +healthy"));
    });
  }

  @Test
  @Order(10)
  void installsWithThreeAuthorities() {
    commands().selvedge("uninstall --purge --yes");
    sh("kubectl get nodes -o name | sed -n /host-/p | xargs -r kubectl delete");
    sh("kubectl get namespace selvedge || kubectl create namespace selvedge");
    new LabDatabase(lab()).createWithSecret("fresh");

    commands()
        .selvedge(
            "install --registry localhost --values values.yaml --profile production"
                + " --authority-node auth1,auth2,auth3 --database-secret fresh");

    var active = authorities().awaitCluster(AUTHORITIES);
    lab().kubelet(active).powerOff();
    lab().applyManifest("line-1", sh("cat ../intent/communities.yaml").replace("line-1", "fresh"));
    sh("kubectl wait --for=condition=Healthy community/fresh --timeout=3m");
    lab().netns("edge1-a").runOrThrow("ping", "-c1", "-w60", lab().podAddress("edge2-a"));
  }

  /** Runs the commands of the guide, unless the fabric has already grown. */
  private static void grow() {
    if (!sh(CLOUD_PODS + "-o jsonpath={..nodeName}").contains("cloud1")) {
      return;
    }
    commands().selvedge("upgrade --database-secret database");
    commands().selvedge("upgrade --authority-node cloud1,auth1,auth2,auth3");
    authorities().awaitCluster(List.of("auth1", "auth2", "auth3", "cloud1"));
    commands()
        .selvedge(
            "upgrade --authority-node auth1,auth2,auth3"
                + " --set profile=production,operator.certValidityPeriod=90");
    authorities().awaitCluster(AUTHORITIES);
  }

  private static void withThreeAuthorities(Faults faults) throws Exception {
    grow();
    authorities().awaitCluster(AUTHORITIES);
    underLoad(
        PODS,
        changes -> {
          faults.inject(changes);
          authorities().awaitCluster(AUTHORITIES);
          changes.awaitProgress(TIMEOUT);
        });
  }

  /** Injects faults while pods send and the fleet changes, and then asserts the invariants. */
  private static void underLoad(List<String> pods, Faults faults) throws Exception {
    try (var traffic = new FleetTraffic(lab(), pods, List.of("edge1-a", "edge2-a"));
        var monitor = new ActiveAuthorityMonitor(lab(), PROGRESS);
        var changes = new FleetChanges(lab(), commands())) {
      faults.inject(changes);
      changes.stop();
      PROGRESS.print("FIGURE " + changes);
      monitor.assertOneActedAtATime();
      eventually(changes::assertEachChangeIsRecordedOnce);
      eventually(changes::assertEachAddressHasOneOwner);
      assertThat(edgeKeys()).isEqualTo(edgeKeys);
      traffic.assertUninterrupted(PROGRESS);
    }
  }

  private static void whileOff(String node, Runnable action) throws Exception {
    PROGRESS.print("%s loses power at %s".formatted(node, Instant.now()));
    lab().kubelet(node).powerOff();
    try {
      action.run();
    } finally {
      lab().kubelet(node).powerOn();
    }
  }

  private static List<String> readyAuthorityImages() {
    var ready =
        "-o json | jq -r '.items[] | select(.status.containerStatuses[0].ready and"
            + " .metadata.deletionTimestamp == null).spec.containers[0].image'";
    return ProcessRunner.runOrThrow(lab().shellCommand(CLOUD_PODS + ready), "").lines().toList();
  }

  /** An edge that enrolls again has new keys. */
  private static String edgeKeys() {
    return sh("sha256sum ../nodes/edge?/enrollment/{record,ike}.key");
  }

  private static boolean reachesTheCloud(String pod) {
    return lab().netns(pod).run("ping", "-c1", "-w3", lab().podAddress("cloud1-a")).code() == 0;
  }

  private static List<String> without(String node) {
    return AUTHORITIES.stream().filter(other -> !other.equals(node)).toList();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(assertion);
  }

  private static LabAuthorities authorities() {
    return new LabAuthorities(lab());
  }

  private static InstallCommandChecks commands() {
    return new InstallCommandChecks(SESSION, PROGRESS, home);
  }

  private static String sh(String line) {
    var result = ProcessRunner.run(lab().shellCommand("set -o pipefail; " + line), "");
    assertThat(result.code()).as("%s%n%s%s", line, result.out(), result.err()).isZero();
    return result.out();
  }

  private static Lab lab() {
    return SESSION.open();
  }
}
