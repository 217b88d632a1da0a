// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.Netns;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Follows the guide for devices on real kubelets. Two shops in one Community use the same LAN
 * range, and each has a Modbus server at the same address. Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class DevicesIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String PLC = "192.168.1.50";
  private static final String FLOATING = "192.168.1.200";

  /** The values in the registers of each shop's PLC. */
  private static final String SHOP_A = "1111";

  private static final String SHOP_B = "2222";
  private static final String FAILED = "failed";

  private final ProgressPrinter progress = new ProgressPrinter(System.out);
  private final LabLifecycleManager session = LabLifecycleManager.of("devices", progress);

  @AfterEach
  void down() {
    if (!Boolean.getBoolean("lab.keep")) {
      session.down();
    }
  }

  @Test
  void connectsPodsAndDevicesOfSitesWithEqualLans() throws IOException {
    session.down();
    session.withKubelets().up(Path.of("src/test/resources/devices"), (_, _) -> List.of(), TIMEOUT);
    startPlc("shop-a", SHOP_A);
    startPlc("shop-b", SHOP_B);
    installChart();
    checkClientsReadTheNamedDevice();
    checkOtherClientsAreDenied();
    checkLanEndpointsStayInTheirSite();
    checkFloatingAddressServesEachSite();
    checkFailoverWithoutTheCloud();
    assertThat(ClearTextCounters.total(lab().counters().read())).isZero();
  }

  /** Attaches a host without a default route to a site's LAN. The lab removes it by its name. */
  private void startPlc(String site, String value) throws IOException {
    var plc = plc(site);
    ProcessRunner.runOrThrow(List.of("ip", "netns", "add", plc.name()), "");
    lab()
        .netns("box-" + site)
        .ip(
            List.of(
                "link add plc type veth peer name eth0 netns " + plc.name(),
                "link set plc master lan up"));
    plc.ip(List.of("link set lo up", "address add " + PLC + "/24 dev eth0", "link set eth0 up"));
    plc.start(
        lab().files().resolve("plc-" + site + ".log"),
        "/usr/bin/python3",
        "src/test/resources/modbus-server.py",
        value);
  }

  private Netns plc(String site) {
    return new Netns(lab().netns("box-" + site).name() + "-plc");
  }

  private void installChart() throws IOException {
    var shopA = guideBlock("image:").replace("registry.example/selvedge", "localhost");
    var shopB =
        shopA
            .substring(shopA.indexOf("- name"))
            .replace("shop-a", "shop-b")
            .replace("[502]", "[161/UDP, 502]");
    sh("ln -s deploy/../examples . && cat >devices.yaml", shopA + shopB);
    assertThat(
            sh(
                "helm template examples/devices --values devices.yaml --set-json"
                    + " 'devices[0].clients=[]' 2>&1 || true",
                ""))
        .as("a policy without clients would allow all")
        .containsPattern("devices.0.clients");
    sh("set -e\n" + guideBlock("kubectl create namespace"), "");
    sh("kubectl -n devices rollout status daemonset --timeout=4m", "");
  }

  private void checkClientsReadTheNamedDevice() {
    for (var client : List.of("scada-cloud", "scada-a", "scada-b")) {
      eventually(() -> assertThat(readOften(client, "plc-shop-a.devices")).containsOnly(SHOP_A));
      eventually(() -> assertThat(readOften(client, "plc-shop-b.devices")).containsOnly(SHOP_B));
    }
  }

  private void checkOtherClientsAreDenied() {
    for (var client : List.of("broker-a", "broker-b")) {
      assertThat(resolve(client, "plc-shop-a.devices")).hasSize(1);
      assertThat(readOften(client, "plc-shop-a.devices")).containsOnly(FAILED);
    }
    assertThat(
            sh(
                "kubectl selvedge why-not default/broker-b service/devices/plc-shop-a --port 502"
                    + " 2>&1 || true",
                ""))
        .contains("NetworkPolicy devices/plc-shop-a");
    sh("kubectl label --overwrite pod broker-b app=scada", "");
    eventually(() -> assertThat(read("broker-b", "plc-shop-a.devices")).isEqualTo(SHOP_A));
    sh("kubectl label --overwrite pod broker-b app=broker", "");
  }

  /** Without a gateway, shop B must reach neither its own PLC nor its own edge by these names. */
  private void checkLanEndpointsStayInTheirSite() {
    var device =
        """
        apiVersion: v1
        kind: Service
        metadata: { name: %1$s }
        spec: { clusterIP: "%2$s", ports: [{ port: 502 }] }
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: { name: %1$s, labels: { kubernetes.io/service-name: %1$s } }
        addressType: IPv4
        ports: [{ name: "", port: 502 }]
        endpoints: [{ addresses: [192.168.1.50], nodeName: edge2 }]
        ---
        """;
    sh(
        "kubectl apply -f -",
        device.formatted("headless", "None")
            + device.formatted("virtual", "")
            + """
            apiVersion: v1
            kind: Service
            metadata: { name: host }
            spec: { clusterIP: None, selector: { app: host }, ports: [{ port: 8080 }] }
            ---
            apiVersion: v1
            kind: Pod
            metadata: { name: host, labels: { app: host } }
            spec:
              nodeName: edge1
              hostNetwork: true
              containers:
              - name: server
                image: localhost/pause:1
                command: [/busybox, nc, -ll, -p, "8080", -e, /busybox, echo, edge1]
            """);
    for (var service : List.of("headless.default", "virtual.default")) {
      eventually(() -> assertThat(read("scada-a", service)).isEqualTo(SHOP_A));
    }
    // Shop B receives the endpoints on the edges of shop A, so its answers below are final.
    eventually(() -> assertThat(resolve("scada-b", "host.default")).containsExactly("10.244.1.1"));
    assertThat(new ServiceConnectionTester(lab().netns("scada-b"), "10.244.1.1", 8080).once())
        .isEqualTo("edge1");
    eventually(() ->
        assertThat(sh("kubectl selvedge resolve headless --from edge3 2>&1 || true", ""))
            .contains(PLC, "excluded", "only that site"));
    for (var client : List.of("scada-b", "scada-cloud")) {
      assertThat(resolve(client, "headless.default")).isEmpty();
      assertThat(resolve(client, "virtual.default")).hasSize(1);
      assertThat(read(client, "virtual.default")).isEqualTo(FAILED);
    }
    var fallback = new String[] {"@10.244.0.1", "-p1054", "headless.default.svc.cluster.local"};
    assertThat(DigResult.query(lab().netns("scada-a"), fallback).values()).containsExactly(PLC);
    assertThat(DigResult.query(lab().netns("scada-b"), fallback).status()).isEqualTo("NXDOMAIN");
  }

  private void checkFloatingAddressServesEachSite() throws IOException {
    sh("kubectl apply -f -", guideBlock("apiVersion").replace("1883", "1883, targetPort: 8080"));
    startKeepalived("edge1");
    eventually(() -> assertThat(addresses("edge1")).contains(FLOATING));
    startKeepalived("edge2");
    startKeepalived("edge3");
    eventually(() -> assertThat(floating("shop-a").responders(10)).containsExactly("broker-a"));
    eventually(() -> assertThat(floating("shop-b").responders(10)).containsExactly("broker-b"));
    assertThat(addresses("edge2")).doesNotContain(FLOATING);
  }

  private void startKeepalived(String node) throws IOException {
    var files = lab().files().resolve("keepalived-" + node);
    Files.createDirectories(files);
    lab()
        .netns(node)
        .start(
            files.resolve("log"),
            "keepalived",
            "--dont-fork",
            "--log-console",
            "--vrrp",
            "--use-file=" + Files.writeString(files.resolve("conf"), guideBlock("vrrp_instance")),
            "--pid=" + files.resolve("pid"),
            "--vrrp_pid=" + files.resolve("vrrp-pid"));
  }

  /** The edge that loses its power has the floating address, and one of two gateway pods. */
  private void checkFailoverWithoutTheCloud() {
    assertThat(sh("kubectl selvedge service devices/plc-shop-a --from edge2", ""))
        .containsPattern("edge1 .* chosen")
        .containsPattern("edge2 .* chosen");
    lab().cut(NetworkPartition.of("shop-a", null));
    eventually(() -> assertThat(read("scada-cloud", "plc-shop-a.devices")).isEqualTo(FAILED));
    assertThat(readOften("scada-a", "plc-shop-a.devices")).containsOnly(SHOP_A);

    lab().kubelet("edge1").powerOff();
    var start = Instant.now();
    eventually(() ->
        assertThat(Stream.generate(() -> read("scada-a", "plc-shop-a.devices")).limit(20))
            .containsOnly(SHOP_A));
    eventually(() -> assertThat(floating("shop-a").responders(10)).containsExactly("broker-a"));
    var outage = Duration.between(start, Instant.now());
    progress.print("FIGURE both directions work again after %d s".formatted(outage.toSeconds()));
    assertThat(outage).isLessThan(Duration.ofSeconds(45));
    assertThat(addresses("edge2")).contains(FLOATING);
    assertThat(read("broker-a", "plc-shop-a.devices")).isEqualTo(FAILED);
  }

  private ServiceConnectionTester floating(String site) {
    return new ServiceConnectionTester(plc(site), FLOATING, 1883);
  }

  private String addresses(String node) {
    return lab().netns(node).runOrThrow("ip", "address", "show", "eth0");
  }

  private List<String> resolve(String pod, String service) {
    return DigResult.query(lab().netns(pod), "@169.254.25.10", service + ".svc.cluster.local")
        .values();
  }

  /** Returns the first holding register of the Modbus server behind a Service, or a failure. */
  private String read(String pod, String service) {
    var addresses = resolve(pod, service);
    var output =
        addresses.isEmpty() ? "" : lab().netns(pod).run("mbpoll", "-1", addresses.getFirst()).out();
    var register = Pattern.compile("\\[1]:\\s+(\\d+)").matcher(output);
    return register.find() ? register.group(1) : FAILED;
  }

  /** Reads often enough to use each gateway pod of a site in most runs. */
  private List<String> readOften(String pod, String service) {
    return Stream.generate(() -> read(pod, service)).limit(6).toList();
  }

  /** Returns the guide's code block that starts with the given text. */
  private static String guideBlock(String start) throws IOException {
    var guide = Files.readString(LabUnderTest.checkout().resolve("docs/how-to/devices.md"));
    var block = Pattern.compile("(?s)```\\w+\n( +" + start + ".*?\n) *```").matcher(guide);
    assertThat(block.find()).as("the guide has a block that starts with %s", start).isTrue();
    return block.group(1).replaceAll("(?m)^ {4}", "");
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(TIMEOUT).pollInSameThread().untilAsserted(check);
  }

  private String sh(String line, String input) {
    return ProcessRunner.runOrThrow(lab().shellCommand(line), input);
  }

  private Lab lab() {
    return session.open();
  }
}
