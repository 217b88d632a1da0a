// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.HelmInstaller;
import io.selvedge.lab.KubeletFaults;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the life cycle of a Helm release, from the commands in the Helm guide to uninstalling, with
 * the real images on real kubelets, and then that of a release of {@code selvedge install}.
 * Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class HelmIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  private static final String UPGRADE =
      "helm upgrade selvedge deploy/chart -n selvedge --values values.yaml ";

  /** The capability mask for NET_BIND_SERVICE, NET_ADMIN, NET_RAW, SYS_PTRACE and SYS_ADMIN. */
  private static final String CAPABILITIES = "0000000000283400";

  private final ProgressPrinter progress = new ProgressPrinter(System.out);
  private final LabLifecycleManager session = LabLifecycleManager.of("helm", progress);
  private final Map<String, List<String>> before = new HashMap<>();
  private final CompletableFuture<Instant> firstEdge = new CompletableFuture<>();

  @AfterEach
  void down() {
    firstEdge.cancel(true);
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void installsUpgradesAndUninstalls(@TempDir Path home) throws Exception {
    session.down();
    session
        .withKubelets()
        .withBeforeInstall(this::recordHostsAndStartTime)
        .up(Path.of("src/test/resources/helm"), (_, _) -> List.of(), TIMEOUT);
    awaitHealthy("cloud1", "edge1", "edge2", "edge3");
    var start =
        Files.getLastModifiedTime(lab().files().resolve("workstation/authority")).toInstant();
    progress.print(
        "FIGURE from helm install to the first healthy edge: %d s"
            .formatted(Duration.between(start, firstEdge.get()).toSeconds()));
    assertThat(Files.readString(LabUnderTest.checkout().resolve("docs/how-to/install.md")))
        .contains(HelmInstaller.COMMANDS);
    checkImageSizesAndSboms();
    checkLeastPrivilege();
    checkKubectlPlugin();
    var commands = new InstallCommandChecks(session, progress, home);
    commands.createWorkstation();
    checkRollingUpdateLosesNoPackets(commands);
    checkUpgradeSetValue();
    checkEdgeDoesNotDependOnMetaServer();
    checkServicesAndAgentSurviveKubeEdgeFaults();
    checkRestoreAfterConnectorDiskLoss();
    checkReinstallNeedsNoManualSteps();
    commands.checkReleaseOfPlainHelmIsAdopted();
    checkAgentWaitsUntilFabEdgeIsRemoved();
    checkUninstallRestoresHosts();

    commands.purge(); // 'selvedge install' requires this after a purge with kubectl.
    sh("kubectl label node edge1 node-role.kubernetes.io/edge=");
    commands.checkInterruptedInstallIsCompleted();
    commands.checkSecondRunChangesNothing();
    commands.checkConnectivityTest();
    commands.checkReinstallReusesTheAuthority();
    commands.checkPurgeLeavesNoKeys();
  }

  /**
   * The site of edge3 is offline from before the installation until after an upgrade. It then goes
   * offline again, now as a peer of the other edges. {@link FailedRolloutIT} tests broken releases.
   */
  @Test
  void upgradesAndRollsBackWhileASiteIsOffline(@TempDir Path home) throws Exception {
    var site = NetworkPartition.of("plant-b", null);
    session.down();
    session
        .withKubelets()
        .withBeforeInstall(lab -> lab.cut(site))
        .up(Path.of("src/test/resources/offline-site"), (_, _) -> List.of(), TIMEOUT);
    var commands = new InstallCommandChecks(session, progress, home);
    commands.createWorkstation();
    assertThat(commands.install()).contains("3 of 3 nodes are healthy", "were not awaited: edge3");
    assertLogsHaveNoWarning("cloud1", "edge1", "edge2");
    sh("kubectl label node edge2 ring=canary && kubectl label node edge3 ring=remote");
    await()
        .atMost(TIMEOUT)
        .until(() ->
            Stream.ofNullable(lab().requireStatus("edge1").tunnel("edge2"))
                .anyMatch(NodeStatusReply.Tunnel::isDirect));

    var withoutEdge3 =
        "3 of 4 nodes updated, 0 pending, 1 offline; the offline nodes are updated when they"
            + " return: edge3";
    try (var toEdge = ping("edge1", "edge2");
        var toCloud = ping("edge2", "cloud1");
        var connections =
            new ConnectionMeter(
                lab(), Map.of("edge1-a", "edge2-a", "edge2-a", "cloud1-a", "cloud1-a", "edge1-a"));
        var dns = new DnsGapMeter(lab().netns("edge2-a"))) {
      assertThat(
              commands.selvedge(
                  "upgrade --tag next --set"
                      + " rollout.canary.ring=canary,rollout.maxUnavailable=100%"))
          .containsSubsequence(
              "updating edge2",
              "observing the canary",
              "updating edge1",
              "updating cloud1",
              "finished the upgrade",
              withoutEdge3)
          .doesNotContain("delete configmap");
      assertThat(nodesWithImage(":next")).containsExactly("cloud1", "edge1", "edge2");
      assertLogsHaveNoWarning("cloud1", "edge1", "edge2");

      lab().healAll();
      awaitEdge3Updated(commands);
      assertThat(nodesWithImage(":next")).hasSize(4);

      lab().cut(site);
      sh("helm get values selvedge -n selvedge -o yaml >installed.yaml");
      sh(
          "helm upgrade selvedge deploy/chart -n selvedge --values installed.yaml --set"
              + " image.tag=null --wait --timeout 10m");
      assertThat(commands.selvedge("rollout")).contains(withoutEdge3);
      assertThat(nodesWithImage(":next")).containsExactly("edge3");

      assertThat(
              commands.selvedge(
                  "upgrade --set rollout.canary.ring=remote,agent.resources.requests.cpu=60m", 1))
          .contains("paused until a canary is online: edge3");
      assertThat(commands.selvedge("rollback")).contains(withoutEdge3);
      lab().healAll();
      awaitEdge3Updated(commands);
      assertThat(nodesWithImage(":next")).isEmpty();

      var pings = Pinger.stop(List.of(toEdge, toCloud));
      var failures = connections.stop();
      var lookups = dns.stop();
      progress.print(
          "FIGURE with a site offline: %s; %d connections, %d failed; %s"
              .formatted(pings, connections.count(), failures.size(), lookups));
      assertThat(pings).allSatisfy(report -> assertThat(report.lostAt()).isEmpty());
      assertThat(connections.count()).isGreaterThan(100);
      assertThat(failures).isEmpty();
      assertThat(lookups.failed()).isZero();
    }
  }

  /** Lets the operator notice the return of edge3, and then waits like a user. */
  private void awaitEdge3Updated(InstallCommandChecks commands) {
    await()
        .atMost(TIMEOUT)
        .until(() ->
            sh("kubectl -n selvedge get configmap operator -o jsonpath={.data.state}")
                .contains(" 0 offline"));
    assertThat(commands.selvedge("rollout"))
        .contains("4 of 4 nodes updated, 0 pending, 0 offline; all pods are up to date");
  }

  private List<String> nodesWithImage(String suffix) {
    return images()
        .lines()
        .map(line -> line.split(" +", -1))
        .filter(words -> words[2].endsWith(suffix))
        .map(words -> words[0])
        .toList();
  }

  private void recordHostsAndStartTime(Lab lab) {
    List.of("cloud1", "edge1", "edge2", "edge3").forEach(node -> before.put(node, state(node)));
    Thread.ofVirtual()
        .start(() -> {
          Await.until(
              TIMEOUT,
              () -> firstEdge.isDone() || isHealthy(lab, "edge1") || isHealthy(lab, "edge2"));
          firstEdge.complete(Instant.now());
        });
  }

  private void checkImageSizesAndSboms() throws IOException {
    var images = LabUnderTest.checkout().resolve("target/images");
    assertThat(Files.size(images.resolve("selvedge-edge.tar"))).isLessThan(90_000_000);
    var architecture = sh("dpkg --print-architecture").strip();
    assertThat(
            Files.readString(images.resolve("selvedge-edge.%s.cdx.json".formatted(architecture))))
        .contains(
            "pkg:deb/debian/nftables@",
            "pkg:deb/debian/openjdk-25",
            "pkg:maven/com.typesafe.akka/akka-actor_2.13@2.8.5")
        .doesNotContain("strongswan", "fabric8");
    assertThat(
            Files.readString(
                images.resolve("selvedge-strongswan.%s.cdx.json".formatted(architecture))))
        .contains(
            "pkg:deb/debian/charon-systemd@", "pkg:golang/github.com/containernetworking/plugins@");
  }

  private void checkLeastPrivilege() throws IOException {
    sh(
        HelmInstaller.COMMANDS
            .lines()
            .toList()
            .getLast()); // This would fail if the authority Secret
    // still existed.
    await()
        .atMost(TIMEOUT)
        .until(() -> !sh("kubectl -n selvedge get secrets -o name").contains("authority"));
    for (var node : List.of("cloud1", "edge1")) {
      assertThat(
              ProcessRunner.runOrThrow(
                  lab().netns(node).command(List.of("nft", "list", "ruleset")), ""))
          .as("the host's older nft can list the ruleset")
          .contains("table inet selvedge");
      var process = Path.of("/proc/" + lab().process(node).pid().orElseThrow());
      assertThat(Files.readString(process.resolve("status")))
          .contains("CapBnd:\t" + CAPABILITIES, "NoNewPrivs:\t1");
      assertThat(Files.readString(process.resolve("mounts")))
          .containsPattern("(?m)^\\S+ / \\S+ ro,");
      assertThat(Files.readString(process.resolve("maps")))
          .as("the JVM uses its CDS archive")
          .containsPattern("dist/(node|cloud).jsa");
      assertThat(Files.readString(process.resolve("cmdline")).split("\0", -1))
          .as("the JVM has the standard command line of a node")
          .containsAll(
              sh("nsenter --all --target=%s /usr/bin/selvedge node --config /etc/selvedge/node.conf --print"
                      .formatted(process.getFileName()))
                  .lines()
                  .toList());
    }
  }

  private void checkUpgradeSetValue() {
    assertThat(sh("kubectl -n selvedge get pods -o jsonpath={..resources.requests.cpu}"))
        .contains("260m");
  }

  private void checkKubectlPlugin() {
    assertThat(sh("kubectl selvedge get fabric")).contains("beijing", "10.244.0.0/16");
    assertThat(images())
        .containsPattern("edge1 .* localhost/selvedge-edge:.* localhost/selvedge-strongswan:");
    assertThat(images().lines().map(line -> line.split(" ", 2)[0]))
        .containsExactly("cloud1", "edge1", "edge2", "edge3");
    assertThat(
            sh(
                "nsenter --all --target=%d /usr/bin/selvedge status"
                    .formatted(lab().process("edge1").pid().orElseThrow())))
        .as("the status in an edge's pod, which the API server cannot reach through NAT")
        .containsPattern("cloud1 +healthy");
    assertThat(sh("kubectl selvedge --node cloud1 swanctl -- --list-sas")).contains("ESTABLISHED");
    assertThat(
            sh(
                "kubectl selvedge support-bundle --timeout 1m --to - >bundle.zip && unzip -p"
                    + " bundle.zip nodes/cloud1/host/nftables.txt kubernetes/fabrics.json"))
        .contains("table inet selvedge", "\"kind\" : \"Fabric\"");
    assertThat(sh("unzip -p bundle.zip nodes/edge1/host/nftables.txt"))
        .as("the bundle of an edge behind NAT")
        .contains("table inet selvedge");
    assertThat(
            sh(
                "kubectl get communities -o yaml | kubectl selvedge -n selvedge diff - && echo"
                    + " previewed"))
        .contains("previewed");
  }

  /** Returns a line with the node and the images of each agent pod. */
  private String images() {
    return sh(
        "kubectl -n selvedge get pods -l selvedge.io/placement --no-headers"
            + " --sort-by=.spec.nodeName -o"
            + " 'custom-columns=NODE:.spec.nodeName,POD:.metadata.name,IMAGE:.spec.containers[0].image,IKE:.spec.initContainers[0].image'");
  }

  private void checkRollingUpdateLosesNoPackets(InstallCommandChecks commands) {
    await()
        .atMost(TIMEOUT)
        .until(() ->
            Stream.ofNullable(lab().status("edge1"))
                .flatMap(status -> Stream.ofNullable(status.tunnel("edge2")))
                .anyMatch(NodeStatusReply.Tunnel::isDirect));
    var tunnels = tunnels();
    try (var toEdge = ping("edge1", "edge2");
        var toCloud = ping("edge2", "cloud1");
        var dnsOnEdge1 = new DnsGapMeter(lab().netns("edge1-a"));
        var dnsOnEdge2 = new DnsGapMeter(lab().netns("edge2-a"))) {
      assertThat(
              sh(UPGRADE + "--set connector.image.repository=localhost/selvedge-edge 2>&1 || true"))
          .contains("UPGRADE FAILED", "try-images");

      var start = Instant.now();
      commands.upgrade(
          "--tag next --values kubeedge.yaml --set connector.resources.requests.cpu=260m");
      sh("kubectl selvedge rollout");
      assertThat(images().lines())
          .hasSize(4)
          .allMatch(line -> line.matches(".* localhost/\\S+:next .*localhost/\\S+:next"));
      var reports = Pinger.stop(List.of(toEdge, toCloud));
      progress.print(
          "FIGURE rolling update of four nodes in %d s: %s"
              .formatted(Duration.between(start, Instant.now()).toSeconds(), reports));
      assertThat(reports).allSatisfy(report -> assertThat(report.lostAt()).isEmpty());
      var lookups = List.of(dnsOnEdge1.stop(), dnsOnEdge2.stop());
      progress.print("FIGURE pods of edge1 and edge2 during the rollout: " + lookups);
      assertThat(lookups).allMatch(each -> each.lookups() > 0 && each.failed() == 0);
    }
    assertThat(tunnels()).isEqualTo(tunnels);
    assertThat(
            sh(
                "kubectl get -n selvedge daemonset/cloud fabric/beijing --show-managed-fields -o"
                    + " json | jq -c '[.items[].metadata.managedFields[] | select(.subresource !="
                    + " \"status\").manager] | unique'"))
        .isEqualTo("[\"helm\"]\n");
  }

  private void checkEdgeDoesNotDependOnMetaServer() throws IOException {
    sh("kubectl create service clusterip lab --clusterip=10.96.0.77 --tcp=80:8080");
    var callService =
        lab()
            .netns("edge2-a")
            .command(List.of("socat", "-T2", "-u", "TCP:10.96.0.77:80,connect-timeout=2", "-"));
    await()
        .atMost(TIMEOUT)
        .until(() -> ProcessRunner.run(callService, "").out().startsWith("edge"));
    try (var meta = new FakeMetaServer(lab().netns("edge1"))) {
      lab().cut(NetworkPartition.of("plant-a", null));
      var stale =
          CompletableFuture.supplyAsync(() ->
              ProcessRunner.runOrThrow(
                  lab()
                      .netns("edge1")
                      .command(
                          List.of(
                              "socat",
                              "-t30",
                              "-",
                              "TCP:127.0.0.1:" + FakeMetaServer.PORT + ",shut-none")),
                  "GET /api/v1/pods HTTP/1.0\r\n\r\n"));
      lab().process("edge1").kill();
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            assertThat(
                    DigResult.query(
                            lab().netns("edge1-a"),
                            "@169.254.25.10",
                            "lab.default.svc.cluster.local")
                        .answers())
                .singleElement()
                .asString()
                .endsWith("10.96.0.77");
            assertThat(
                    new String(
                        new LineProtocolClient(
                                lab().files().resolve("nodes/edge1/data/node.sock"), TIMEOUT)
                            .request("GET /v1/service?name=lab&from=edge1"),
                        StandardCharsets.UTF_8))
                .contains('"' + lab().podAddress("edge1-a") + ":8080")
                .doesNotContain("10.244.1.9");
          });
      assertThat(stale.join())
          .as("a client of MetaServer gets the stale pod address")
          .contains("10.244.1.99");
      assertThat(meta.requests()).containsExactly("/api/v1/pods");
    } catch (AssertionError failed) {
      throw new AssertionError(String.join("\n", lab().process("edge1").logTail(12)), failed);
    } finally {
      lab().healAll();
    }
  }

  /**
   * Blocks the kubelets of both edges until Kubernetes considers their endpoints not ready. While
   * it is blocked, edge1 also loses its volumes, its IKE daemon and its agent.
   */
  private void checkServicesAndAgentSurviveKubeEdgeFaults() {
    sh(
        "kubectl label pod edge2-a role=till && kubectl expose pod edge2-a --name=till"
            + " --selector=role=till --cluster-ip=10.96.0.78 --port=80 --target-port=8080");
    var local = new ServiceConnectionTester(lab().netns("edge2-a"), "10.96.0.78", 80);
    var remote = new ServiceConnectionTester(lab().netns("edge1-a"), "10.96.0.78", 80);
    Runnable callBoth =
        () -> assertThat(List.of(local.once(), remote.once())).containsOnly("edge2-a");
    var readiness =
        "kubectl get endpointslices -l kubernetes.io/service-name=till -o"
            + " jsonpath={..conditions.ready}";
    await().atMost(TIMEOUT).until(() -> sh(readiness).equals("true"));
    await().atMost(TIMEOUT).untilAsserted(callBoth::run);
    var kubelets = List.of(lab().kubelet("edge1"), lab().kubelet("edge2"));
    try {
      kubelets.forEach(KubeletFaults::block);
      kubelets.getFirst().wipeVolumes();
      runOnHost("edge1", "kill -KILL $(cat /var/lib/selvedge/node/charon/charon.pid)");
      lab().process("edge1").kill();
      repeatUntil(
          () -> assertThat(local.once()).isEqualTo("edge2-a"),
          () -> isHealthy(lab(), "edge1") && remote.once().equals("edge2-a"));
      repeatUntil(callBoth, () -> sh(readiness).equals("false"));
      var end = Instant.now().plusSeconds(10);
      repeatUntil(callBoth, () -> Instant.now().isAfter(end));
      assertThat(sh("kubectl get node edge2 -o jsonpath={.spec.taints}")).contains("unreachable");
    } finally {
      kubelets.forEach(KubeletFaults::unblock);
    }
    repeatUntil(callBoth, () -> sh(readiness).equals("true"));
    sh("kubectl wait --for=condition=Ready node/edge1 node/edge2 --timeout=2m");
  }

  /** Repeats a check, which must never fail, until the condition is true. */
  private static void repeatUntil(Runnable check, BooleanSupplier condition) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(500))
        .atMost(TIMEOUT)
        .until(() -> {
          check.run();
          return condition.getAsBoolean();
        });
  }

  /**
   * Installs again with the same authority. The uninstall deletes the keys of edge1, while edge2
   * misses the uninstall and keeps its keys.
   */
  private void checkReinstallNeedsNoManualSteps() {
    var address = lab().podAddress("edge1-a");
    sh("helm get values selvedge -n selvedge -o yaml >installed.yaml");
    lab().kubelet("edge2").block();
    sh("helm uninstall selvedge -n selvedge");
    assertThat(sh("kubectl get nodes -o jsonpath={..conditions[*].type}"))
        .doesNotContain("Selvedge");
    awaitOriginalState("edge1");
    awaitOriginalState("edge3");
    sh("helm install selvedge deploy/chart -n selvedge --values installed.yaml");
    long previousAgent = lab().process("edge2").pid().orElseThrow();
    lab().kubelet("edge2").unblock();
    await()
        .atMost(TIMEOUT)
        .until(() -> lab().process("edge2").pid().orElse(previousAgent) != previousAgent);
    awaitHealthy("cloud1", "edge1", "edge2");
    sh("kubectl selvedge rollout");
    awaitHealthy("cloud1", "edge1", "edge2");
    try (var pinger = ping("edge2", "edge1")) {
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
    }
    runOnHost("edge1", "test -e /var/lib/cni/networks/selvedge/" + address);
  }

  /**
   * Deletes the connector's files and restores them from a backup. The saved sysctl values are
   * kept, because the host does not reboot and its kernel still has the changed values.
   */
  private void checkRestoreAfterConnectorDiskLoss() {
    sh("kubectl selvedge backup beijing.tar");
    runOnHost(
        "cloud1",
        "daemon=$(cat /var/lib/selvedge/node/charon/charon.pid); find /var/lib/selvedge/*"
            + " /etc/selvedge/* -depth ! -name original-sysctls ! -name node -delete; kill -KILL"
            + " $daemon");
    lab().process("cloud1").kill();
    await()
        .atMost(TIMEOUT)
        .until(() ->
            sh("kubectl -n selvedge logs daemonset/cloud 2>&1 || true").contains("from a backup"));
    sh("kubectl selvedge restore beijing.tar");
    awaitHealthy("cloud1", "edge1", "edge2");
    await()
        .atMost(TIMEOUT)
        .until(
            () -> sh("kubectl selvedge history edge1 edge2 2>&1 || true").contains("established"));
  }

  private void checkAgentWaitsUntilFabEdgeIsRemoved() {
    var termination =
        "kubectl -n selvedge get pods --field-selector=spec.nodeName=edge3 -o"
            + " jsonpath={..terminated.message}";
    runOnHost("edge3", "touch /etc/cni/net.d/fabedge.conflist");
    lab().process("edge3").kill();
    await().atMost(TIMEOUT).until(() -> sh(termination).contains("still has FabEdge's network"));

    runOnHost("edge3", "rm /etc/cni/net.d/fabedge.conflist");
    awaitHealthy("edge3");
  }

  private void checkUninstallRestoresHosts() {
    assertThat(ClearTextCounters.total(lab().counters().read())).isZero();
    lab().cut(NetworkPartition.of("edge2", null));
    sh(
        "kubectl label node edge1 node-role.kubernetes.io/edge- && helm uninstall selvedge -n"
            + " selvedge");
    List.of("edge1", "edge3").forEach(this::awaitOriginalState);
    assertThat(state("edge2"))
        .as("the isolated edge has not yet noticed the uninstall")
        .contains("nft: table inet selvedge");
    lab().healAll();
    awaitOriginalState("edge2");
    sh("kubectl -n selvedge rollout status daemonset/uninstall --timeout=2m");
    assertThat(HostState.difference(Objects.requireNonNull(before.get("cloud1")), state("cloud1")))
        .anyMatch(line -> line.endsWith("authority/authority.key"))
        .allMatch(line -> line.matches("\\+ file: .*/(etc|lib)/selvedge.*"));
    sh("kubectl -n selvedge set env daemonset/uninstall --containers=leave SELVEDGE_PURGE=yes");
    awaitOriginalState("cloud1");
    sh("kubectl -n selvedge rollout status daemonset/uninstall --timeout=4m");
  }

  private void awaitOriginalState(String node) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(HostState.difference(Objects.requireNonNull(before.get(node)), state(node)))
                .as(node)
                .isEmpty());
  }

  private List<String> state(String node) {
    var root = Path.of("/proc", lab().kubelet(node).pid(), "root");
    return HostState.of(
        lab().netns(node),
        Stream.of(
                "etc",
                "opt/cni",
                "usr/lib/cni",
                "run/selvedge",
                "run/netns/selvedge-probe",
                "var/lib/selvedge",
                "var/lib/selvedge-pod",
                "var/lib/cni/networks")
            .map(root::resolve)
            .toList());
  }

  private void assertLogsHaveNoWarning(String... nodes) {
    for (var node : nodes) {
      assertThat(runOnHost(node, "cat /var/log/pods/selvedge_*/node/*.log"))
          .as(node)
          .contains(" INFO ")
          .doesNotContain("WARN", "ERROR", "selvedge invite", "manual cluster");
    }
  }

  private String runOnHost(String node, String line) {
    return lab().kubelet(node).runOnHost(line);
  }

  private List<String> tunnels() {
    return Stream.of("edge1", "edge2")
        .flatMap(node -> lab().requireStatus(node).tunnels().stream())
        .map(tunnel -> tunnel.peer() + " " + tunnel.ids())
        .toList();
  }

  private void awaitHealthy(String... nodes) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(lab().unhealthyNodes()).doesNotContainKeys(nodes));
  }

  private static boolean isHealthy(Lab lab, String node) {
    var status = lab.status(node);
    return status != null && status.health().equals("healthy");
  }

  private Pinger ping(String from, String to) {
    return Pinger.start(
        from + "->" + to, lab().netns(from + "-a"), null, lab().podAddress(to + "-a"));
  }

  private String sh(String line) {
    return ProcessRunner.runOrThrow(lab().shellCommand("set -o pipefail; " + line), "");
  }

  private Lab lab() {
    return session.open();
  }
}
