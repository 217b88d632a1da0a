// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static io.selvedge.driver.testing.FakeGrpcServer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.pods.HostLocalIpamLeases;
import io.selvedge.driver.testing.FakeGrpcServer;
import io.selvedge.node.install.CniDirectoryDetector;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the detection of the CNI directories, and the checks of what a new pod needs. */
class CniChecksTest {
  private final NodeNetworkPlan plan = new SmallFabric("127.0.81.0/24", 2).plan(1);
  private final FakeGrpcServer runtime = new FakeGrpcServer();
  @TempDir private Path root = Path.of("");

  @BeforeEach
  void setUp() throws IOException {
    var plugins = Files.createDirectories(root.resolve("opt/cni/bin"));
    for (var name : List.of("bridge", "host-local", "portmap", "bandwidth")) {
      assertThat(Files.createFile(plugins.resolve(name)).toFile().setExecutable(true)).isTrue();
    }
    runtime.listen(root.resolve("cri"));
    runtime.responses().put("ListPodSandbox", message());
    install(settings(false));
  }

  @AfterEach
  void tearDown() throws IOException {
    runtime.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /etc/cni/net.d | "/usr/lib/cni"          | [bridge, selvedge-ipam, portmap, bandwidth, selvedge-policy] are missing
          /etc/cni/net.d | "/first","/second"      | install them in /first
          /etc/other     | "/opt/cni/bin"          | runtime reads /etc/other
          """)
  void reportsAndDetectsOtherDirectoriesOfContainerd(String confDir, String binDirs, String fault)
      throws IOException {
    containerd(confDir, binDirs);
    assertThat(check(detect(settings(false)))).contains(fault, "cni.bin-dir");
    assertThat(check(settings(true))).contains(fault, "Helm values");

    var detected = detect(settings(true));
    install(detected);
    assertThat(check(detected)).isNull();
  }

  private static NodeSettings detect(NodeSettings settings) {
    return CniDirectoryDetector.detect(settings, () -> {});
  }

  @Test
  void reportsOtherDirectoriesOfARuntimeThatRespondsLate() throws Exception {
    var settings = settings(true);
    var changed = new CountDownLatch(1);
    assertThat(CniDirectoryDetector.detect(settings, changed::countDown)).isSameAs(settings);

    containerd("/etc/other", "");

    assertThat(changed.await(30, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void keepsDirectoriesThatContainerdUses() throws IOException {
    Files.createSymbolicLink(root.resolve("link"), Path.of("/etc/cni/net.d"));
    containerd("/link", "\"/usr/lib/cni\",\"/opt/cni/bin\"");
    var settings = settings(true);
    assertThat(detect(settings)).isSameAs(settings);
    assertThat(check(settings)).isNull();
  }

  @Test
  void reportsChainedPluginThatIsNotInstalled() throws IOException {
    containerd("/etc/cni/net.d", "\"/opt/cni/bin\"");
    var file = settings(true).cniConfDir().resolve(CniDriver.FILE);
    Files.writeString(
        file, Files.readString(file).replaceFirst("]\\s*}\\s*$", ",{\"type\":\"mesh\"}]}"));
    assertThat(check(settings(true))).contains("[mesh] are missing");
  }

  /** CRI-O names no directories, and protobuf omits a condition's status if it is false. */
  @Test
  void reportsRuntimeWhoseNetworkIsNotReady() throws IOException {
    var settings = settings(true);
    assertThat(check(settings)).as("the runtime does not respond").isNull();
    var ready = message(1, "RuntimeReady", 2, true);
    runtime
        .responses()
        .put(
            "Status",
            message(1, message(1, ready, 1, message(1, "NetworkReady", 4, "no CNI file"))));
    assertThat(detect(settings)).isSameAs(settings);
    assertThat(check(settings)).contains("has no pod network (no CNI file)");
  }

  @Test
  void asksTheRuntimeThatHasPods() throws IOException {
    containerd("/etc/unused", "");
    try (var used = new FakeGrpcServer()) {
      used.listen(root.resolve("second-cri"));
      used.responses().put("ListPodSandbox", message(1, message(1, "s1")));
      used.responses().put("Status", message());
      assertThat(check(settings(true))).isNull();
    }
  }

  @Test
  void warnsOfMultusOnEdgesAndOfItsOutdatedCopy() throws IOException {
    var confDir = settings(false).cniConfDir();
    var onEdge = new MultusCheck(confDir, true);
    var inCloud = new MultusCheck(confDir, false);
    assertThat(onEdge.run(plan)).isNull();

    var config =
        "{\"type\":\"multus\",\"delegates\":[%s]}"
            .formatted(Files.readString(confDir.resolve(CniDriver.FILE)));
    var file = Files.writeString(confDir.resolve("00-multus.conf"), config.replaceAll("\\s", ""));
    assertThat(onEdge.run(plan)).asString().contains("Multus queries the API server");
    assertThat(inCloud.run(plan)).isNull();

    Files.writeString(file, config.replace("cni0", "old0"));
    assertThat(inCloud.run(plan)).asString().contains("00-multus.conf contains an outdated copy");
  }

  @ParameterizedTest
  @CsvSource({"226, false", "227, true", "251, true", "252, false"})
  void reportsPodCidrThatIsRunningOut(int used, boolean warns) throws IOException {
    var cidr = plan.cni().values().iterator().next().resource().podCidrs().getFirst();
    var directory = Files.createDirectory(root.resolve("leases"));
    Files.writeString(directory.resolve("192.0.2.9"), "of an earlier pod CIDR");
    for (int i = 0; i < used; i++) {
      Files.writeString(directory.resolve(cidr.address(2 + i).toString()), "s" + i);
    }
    var status = new NodeStatusRegistry();
    var leases = new HostLocalIpamLeases(directory, List.of(), root.resolve("results"));

    var problem = new PodIpLeakCheck(directory, leases, status).run(plan);
    assertThat(problem != null && problem.isError()).isEqualTo(used == 252);
    assertThat(problem != null && !problem.isError()).isEqualTo(warns);
    assertThat(status.podAddresses()).isEqualTo(Map.of("used", (long) used, "free", 252L - used));
  }

  /** Sets the verbose status, which has this form in containerd 1.6 and 2. */
  private void containerd(String confDir, String binDirs) throws IOException {
    var config =
"""
{"PluginDirs":[%s],"PluginConfDir":"%s","PluginMaxConfNum":1,"Networks":[]}
"""
            .formatted(binDirs, confDir);
    runtime
        .responses()
        .put(
            "Status",
            message(
                1, message(1, message(1, "NetworkReady", 2, true)),
                2, message(1, "golang", 2, "\"go1.19\""),
                2, message(1, "cniconfig", 2, config)));
  }

  private NodeSettings settings(boolean detect) throws IOException {
    var text =
        """
        selvedge.node {
          name = edge1, data-dir = /d, enrollment = /e
          services { root = "%s", runtimes = [/absent, /cri, /second-cri] }
          cni { conf-dir = "%1$s/etc/cni/net.d", bin-dir = "%1$s/opt/cni/bin", detect = %s }
        }
        """
            .formatted(root, detect);
    return NodeSettings.load(Files.writeString(root.resolve("node.conf"), text));
  }

  private void install(NodeSettings settings) throws IOException {
    var services = settings.services();
    var driver =
        new CniDriver(
            settings.cniConfDir(),
            root.resolve("ipam"),
            services.cniBinDir(),
            services.cniPluginSource(),
            () -> {});
    driver.apply(HostResourceDiff.between(driver.observe(), plan.cni()));
  }

  private @Nullable String check(NodeSettings settings) throws IOException {
    var problem = new CniRuntimeCheck(settings, settings.services().runtimes()).run(plan);
    return problem == null ? null : problem.toFullText();
  }
}
