// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabAuthorities;
import io.selvedge.lab.LabDatabase;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the replacement of the authority's key and scheduled backups, with the real images on real
 * kubelets. Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KeyReplacementIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION =
      LabLifecycleManager.of("keys", PROGRESS).withKubelets();
  private static final String KEY = "/var/lib/selvedge/authority/authority.key";
  private static final String METRIC = "selvedge_backup_last_success_timestamp_seconds";

  @BeforeAll
  static void up() {
    if (!Boolean.getBoolean("lab.keep") || !SESSION.exists()) {
      SESSION.down();
      SESSION.up(Path.of("src/test/resources/keys"), (_, _) -> List.of(), TIMEOUT);
    }
    awaitHealthy();
  }

  @AfterAll
  static void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      SESSION.down();
    }
  }

  @Test
  @Order(1)
  void replacesKeyOfSingleAuthority() {
    assertThat(
            sh(
                "rm -rf other && selvedge enroll root --to other >/dev/null && ! kubectl selvedge"
                    + " authority replace-key -y --root-key other/root.key 2>&1"))
        .contains("is not the root key of this fabric");
    replaceKey(List.of("cloud1"), () -> assertThat(sh(replaceCommand())).contains("replaced"));
    assertThat(sh("timeout 200 kubectl selvedge authority rollover")).contains("complete");
  }

  @Test
  @Order(2)
  void restoresScheduledBackupAndAdmitsNodesWithTheNewKey() {
    var backup = checkScheduledBackups();
    host(
        "cloud1",
        "daemon=$(cat /var/lib/selvedge/node/charon/charon.pid); find /var/lib/selvedge/*"
            + " /etc/selvedge/* -depth ! -name original-sysctls ! -name node -delete; kill -KILL"
            + " $daemon");
    lab().process("cloud1").kill();
    eventually(
        () -> assertThat(sh("kubectl -n selvedge logs daemonset/cloud")).contains("from a backup"));
    sh("kubectl selvedge restore " + backup);
    awaitHealthy();

    sh("kubectl selvedge revoke --yes edge2");
    host(
        "edge2",
        "kill -KILL $(cat /var/lib/selvedge/node/charon/charon.pid); rm -r /etc/selvedge/*");
    sh("kubectl selvedge invite --tokens edge2");
    sh("kubectl -n selvedge delete --wait=false " + pod("edge2"));
    awaitHealthy();
  }

  @Test
  @Order(3)
  void resumesReplacementOnThreeAuthorities(@TempDir Path home) {
    var authorities = List.of("cloud1", "auth1", "auth2");
    new LabDatabase(lab()).createWithSecret("database");
    var commands = new InstallCommandChecks(SESSION, PROGRESS, home);
    commands.createWorkstation();
    commands.selvedge("upgrade --database-secret database");
    commands.selvedge("upgrade --authority-node cloud1,auth1,auth2");
    new LabAuthorities(lab()).awaitCluster(authorities);
    awaitHealthy();
    sh("rm -f three.tar && kubectl selvedge backup three.tar");
    long backedUp = lastBackup(active(authorities));

    replaceKey(
        authorities,
        () -> {
          // Interrupts the command when only some nodes have the new key.
          var marker =
              "/proc/%s/root/var/lib/selvedge/authority/.previous.key"
                  .formatted(lab().kubelet("auth1").pid());
          sh(
              "set -m; %s & until [ -e %s ]; do kill -0 $! || exit; sleep .1; done; kill -KILL -- -$!"
                  .formatted(replaceCommand(), marker));
          assertThat(sh(replaceCommand() + " --dry-run")).contains("would finish replacing");
          assertThat(sh(replaceCommand())).contains("replaced");
        });

    assertThat(sh(replaceCommand() + " --dry-run")).contains("would replace");
    assertThat(sh("timeout 200 kubectl selvedge authority rollover")).contains("complete");
    // No node has the old key any more, so the successor must find the files encrypted again.
    var first = active(authorities);
    sh("kubectl -n selvedge delete " + pod(first));
    eventually(() -> assertThat(active(authorities)).isNotEqualTo(first));
    eventually(() -> assertThat(lastBackup(active(authorities))).isEqualTo(backedUp).isPositive());
    authorities.forEach(node -> host(node, "install -d -o 65532 /var/lib/backups"));
    sh("kubectl -n selvedge create job manual --from=cronjob/backup");
    sh("kubectl -n selvedge wait --for=condition=Complete --timeout=2m job/manual");
    assertThat(lastBackup(active(authorities))).isGreaterThan(backedUp);
  }

  /** Replaces the key while edge2 is offline, and checks that all nodes reject the old one. */
  private static void replaceKey(List<String> authorities, Runnable replace) {
    var old = host("cloud1", "cat " + KEY);
    var nodes = List.of("edge1", "edge2");
    for (var node : nodes) {
      var prepare = "cd /tmp; rm -f r; selvedge revoke %s --prepare r >&2; cat r".formatted(node);
      sh(
          "kubectl -n selvedge exec %s -c node -- bash -ec '%s' >%s.revocation"
              .formatted(pod(active(authorities)), prepare, node));
      assertThat(offerOwnRevocation(node)).contains("is this node");
    }
    var history = firstEvent();
    var offline = NetworkPartition.of("plant-b", null);
    lab().cut(offline);
    try (var pinger =
        Pinger.start("edge1", lab().netns("edge1-a"), null, lab().podAddress("cloud1-a"))) {
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
      replace.run();
      eventually(() -> assertThat(offerOwnRevocation("edge1")).contains("current authority"));
      var report = LabUnderTest.stop(pinger);
      PROGRESS.print(report.toString());
      assertThat(report.lost()).as(report.toString()).isZero();
    } finally {
      lab().heal(offline);
    }
    for (var node : nodes) {
      eventually(() -> assertThat(offerOwnRevocation(node)).contains("current authority"));
    }
    awaitHealthy();
    for (var node : authorities) {
      assertThat(offerRevocation("edge1", node)).contains("current authority");
    }
    assertThat(authorities.stream().map(node -> host(node, "cat " + KEY)).distinct())
        .hasSize(1)
        .doesNotContain(old);
    assertThat(firstEvent()).isEqualTo(history);
  }

  private static String firstEvent() {
    var events = sh("kubectl selvedge history edge1 --all --no-headers");
    return events.lines().findFirst().orElseThrow().replaceAll(" +", " ");
  }

  /** A node refuses its own revocation, but only after it has checked who signed it. */
  private static String offerOwnRevocation(String node) {
    return offerRevocation(node, node);
  }

  private static String offerRevocation(String of, String to) {
    return sh(
        "! nsenter -t %s -m -p -r -w env -i /usr/bin/selvedge revoke -y --from - <%s.revocation 2>&1"
            .formatted(lab().process(to).pid().orElseThrow(), of));
  }

  /** Returns the newest backup, which the CronJob has written. */
  private static String checkScheduledBackups() {
    assertThat(lastBackup("cloud1")).isZero();
    long start = System.currentTimeMillis() / 1000;
    var old = List.of("beijing-20200101T000000Z.tar", "beijing-20200102T000000Z.tar");
    host(
        "cloud1",
        "install -d -o 65532 /var/lib/backups && cd /var/lib/backups && touch other.tar "
            + String.join(" ", old));
    sh(
        "helm upgrade selvedge deploy/chart -n selvedge --reuse-values --set 'backup.schedule=* * *"
            + " * *',backup.keep=2,backup.volume.hostPath.path=/var/lib/backups");
    eventually(() -> assertThat(host("cloud1", "ls /var/lib/backups")).doesNotContain(old.get(0)));
    sh(
        "helm upgrade selvedge deploy/chart -n selvedge --reuse-values --set"
            + " backup.schedule=@yearly");
    eventually(() ->
        assertThat(sh("kubectl -n selvedge get cronjob backup -o jsonpath={.status.active}"))
            .isEmpty());
    var files = host("cloud1", "ls /var/lib/backups").lines().toList();
    assertThat(files).hasSize(3).contains("other.tar");
    assertThat(lastBackup("cloud1")).isGreaterThanOrEqualTo(start);
    return "/proc/%s/root/var/lib/backups/%s"
        .formatted(lab().kubelet("cloud1").pid(), files.get(1));
  }

  private static long lastBackup(String node) {
    return lab()
        .netns(node)
        .runOrThrow("curl", "-sS", "http://127.0.0.1:7950/metrics")
        .lines()
        .filter(line -> line.startsWith(METRIC))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findFirst()
        .orElseThrow(() -> new AssertionError(node + " has no " + METRIC));
  }

  private static String active(List<String> authorities) {
    var marker = "ls /var/lib/selvedge/node";
    return authorities.stream()
        .filter(node -> host(node, marker).lines().anyMatch("active"::equals))
        .findFirst()
        .orElseThrow();
  }

  private static String replaceCommand() {
    return "kubectl selvedge authority replace-key --yes --root-key root/root.key";
  }

  private static String pod(String node) {
    return sh("kubectl -n selvedge get pods -l selvedge.io/placement -o name --field-selector"
            + " spec.nodeName="
            + node)
        .strip();
  }

  private static void awaitHealthy() {
    eventually(() -> {
      assertThat(lab().unhealthyNodes()).isEmpty();
      sh("kubectl selvedge doctor");
      lab().netns("edge2-a").runOrThrow("ping", "-c1", "-w3", lab().podAddress("cloud1-a"));
    });
  }

  private static void eventually(ThrowingRunnable check) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(3))
        .ignoreExceptions()
        .untilAsserted(check);
  }

  private static String host(String node, String script) {
    return lab().kubelet(node).runOnHost(script);
  }

  private static String sh(String line) {
    PROGRESS.print(line);
    var result = ProcessRunner.run(lab().shellCommand("set -o pipefail; " + line), "");
    assertThat(result.code()).as("%s%n%s%s", line, result.out(), result.err()).isZero();
    return result.out();
  }

  private static Lab lab() {
    return SESSION.open();
  }
}
