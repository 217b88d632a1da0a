// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.testing.Golden;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the CNI driver contract against real files. */
class CniDriverTest extends CniContract {
  private static final Path IPAM = Path.of("/run/selvedge/ipam");

  @TempDir private Path directory;

  @Override
  protected HostConfigDriver<CniConflist> openDriver() {
    return new CniDriver(directory.resolve("net.d"), IPAM, null, null, () -> {});
  }

  @Override
  protected void drift(CniConflist resource) throws IOException {
    Files.delete(file());
  }

  @Test
  void rendersConflistInCniSpecFormat() throws IOException {
    Golden.assertEquals(
        "cni/10-selvedge.conflist",
        ConflistJson.render(
            firstPlan().getFirst(), new CniPluginInstaller(null, IPAM, null), List.of()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{}", "[1]", "{\"plugins\":[]}", "no JSON", "{\"plugins\":[{}]}"})
  void replacesCorruptManagedConflist(String text) throws IOException {
    reconcile(firstPlan());
    Files.writeString(file(), text);
    reconcile(firstPlan());
    assertApplied(firstPlan());
    Files.writeString(file(), text);
    reconcile(List.of());
    assertThat(file()).doesNotExist();
  }

  @Test
  void printsCommandThatDisablesForeignConflists() throws IOException {
    var driver = openDriver();
    assertThat(driver.findConflict()).isNull();
    reconcile(firstPlan());
    assertThat(driver.findConflict()).isNull();
    Files.writeString(file().resolveSibling("99-loopback.conf"), "{}");
    Files.writeString(file().resolveSibling(".00.conflist.tmp"), "{}");
    assertThat(driver.findConflict()).isNull();
    Files.writeString(file().resolveSibling("05-flannel.conflist"), "{}");
    Files.writeString(file().resolveSibling("06 it's $(false).conf"), "{}");
    var problem = Objects.requireNonNull(driver.findConflict());
    assertThat(problem.message())
        .isEqualTo("the CNI configuration 05-flannel.conflist overrides Selvedge's");

    CommandRunner.HOST.run("", "sh", "-c", problem.fix().replaceFirst("^run: ", ""));
    assertThat(driver.findConflict()).isNull();
    assertThat(file().resolveSibling("06 it's $(false).conf.disabled")).hasContent("{}");
  }

  @Test
  void reportsPodsWithAddressesOutsidePodCidr() throws IOException {
    var conflist = firstPlan().getFirst();
    var driver = new CniDriver(directory.resolve("net.d"), directory, null, null, () -> {});
    var plan = new TreeMap<String, PlannedHostResource<CniConflist>>();
    plan.put(
        conflist.key(),
        new PlannedHostResource<>(conflist, new PlanEntryExplanation("test", List.of())));
    driver.apply(HostResourceDiff.between(driver.observe(), plan));
    var leases = Files.createDirectories(directory.resolve(conflist.name()));
    Files.writeString(leases.resolve("lock"), "");
    Files.writeString(leases.resolve("last_reserved_ip.0"), "10.9.9.9");
    var granted = conflist.podCidrs().getFirst().gateway();
    Files.writeString(leases.resolve(granted.toString()), "abc\r\neth0");
    assertThat(driver.findConflict()).isNull();

    Files.writeString(leases.resolve("10.9.9.7"), "def\r\neth0");
    Files.writeString(leases.resolve("fd99::7"), "def\r\neth0");
    assertThat(driver.findConflict())
        .asString()
        .contains("2 pods", "10.9.9.7, fd99:", "restart them");
  }

  @Test
  void reportsIpv4PodsWhenNodeBecomesIpv6Only() throws IOException {
    var conflist = conflist(1400, "fd44:0:0:1::/64");
    var driver = new CniDriver(directory.resolve("net.d"), directory, null, null, () -> {});
    driver.apply(
        new HostResourceDiff<>(
            List.of(),
            List.of(
                new PlannedHostResource<>(conflist, new PlanEntryExplanation("test", List.of())))));
    Files.writeString(
        Files.createDirectories(directory.resolve(conflist.name())).resolve("10.244.1.2"),
        "abc\r\neth0");

    assertThat(driver.findConflict()).asString().contains("10.244.1.2");
  }

  @Test
  void revertsExternalEditOfConflist() throws IOException {
    reconcile(firstPlan());
    Files.writeString(file(), Files.readString(file()).replace("false", "true"));
    reconcile(firstPlan());
    assertThat(Files.readString(file())).contains("\"ipMasq\" : false");
  }

  @Test
  void doesNotTouchUnchangedOrForeignFiles() throws IOException {
    reconcile(firstPlan());
    var foreign = Files.writeString(file().resolveSibling("20-other.conflist"), "other");
    var written = Files.getLastModifiedTime(file());
    var inode = Files.getAttribute(file(), "unix:ino");

    openDriver()
        .apply(new HostResourceDiff<>(List.of(), List.copyOf(desired(firstPlan()).values())));
    reconcile(firstPlan());

    assertThat(Files.getLastModifiedTime(file())).isEqualTo(written);
    assertThat(Files.getAttribute(file(), "unix:ino")).isEqualTo(inode);
    reconcile(List.of());
    try (Stream<Path> files = Files.list(directory.resolve("net.d"))) {
      assertThat(files).containsExactly(foreign);
    }
  }

  /** CRI-O fails a pod if CHECK fails, which it does with old versions of the bandwidth plugin. */
  @Test
  void disablesCheck() throws IOException {
    reconcile(firstPlan());
    assertThat(ConflistJson.read(Files.readString(file())).get("disableCheck")).isEqualTo(true);
  }

  @Test
  void keepsChainedPluginAndItsFormatting() throws IOException {
    reconcile(firstPlan());
    var mesh = "{\"type\":\"linkerd-cni\",\"ports\":[4191],\"policy\":null,\"rate\":0.5}";
    var chained =
        Files.readString(file()).replaceAll("\\s", "").replaceFirst("]}$", "," + mesh + "]}");
    Files.writeString(file(), chained);

    assertApplied(firstPlan());
    openDriver()
        .apply(new HostResourceDiff<>(List.of(), List.copyOf(desired(firstPlan()).values())));
    assertThat(file()).hasContent(chained);

    reconcile(secondPlan());
    assertApplied(secondPlan());
    assertThat(Files.readString(file()).replaceAll("\\s", "")).endsWith(mesh + "]}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"type":"multus","delegates":[COPY]}                                     | true
          {"plugins":[{"type":"multus","delegates":[COPY]}]}                       | true
          {"type":"multus","clusterNetwork":"selvedge"}                            | true
          {"type":"multus-shim","clusterNetwork":"/host/net.d/10-selvedge.conflist"} | true
          {"type":"multus","clusterNetwork":"calico","delegates":[COPY]}           | false
          {"type":"multus","delegates":[{"name":"cbr0"},COPY]}                     | false
          {"type":"flannel","delegates":[COPY]}                                    | false
          """)
  void acceptsMultusOnlyIfItDelegatesToSelvedge(String config, boolean accepted)
      throws IOException {
    reconcile(firstPlan());
    var multus = file().resolveSibling("00-multus.conf");
    Files.writeString(multus, config.replace("COPY", Files.readString(file())));
    assertThat(openDriver().findConflict() == null).isEqualTo(accepted);
    assertThat(MultusConfig.find(directory.resolve("net.d")))
        .isEqualTo(accepted ? new MultusConfig(multus, !config.contains("shim"), false) : null);
  }

  private Path file() {
    return directory.resolve("net.d").resolve("10-selvedge.conflist");
  }
}
