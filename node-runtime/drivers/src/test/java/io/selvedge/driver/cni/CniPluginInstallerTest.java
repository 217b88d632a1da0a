// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the installation of the plugins, and the IPAM script with a fake host-local. */
class CniPluginInstallerTest {
  /** Allocates the requested address, or else the next one of eight. */
  private static final String HOST_LOCAL =
      """
      #!/bin/sh
      [ "$CNI_COMMAND" = ADD ] || exit 0
      address="$(sed -n 's/.*"ips":."\\([0-9.]*\\).*/\\1/p')"
      [ -n "$address" ] || { echo >>"$0.count"; address="10.0.0.$(($(grep -c '' "$0.count") % 8))"; }
      echo "{\\"ips\\":[{\\"address\\":\\"$address/24\\"}]}"
      """;

  @TempDir private Path directory = Path.of("");

  @BeforeEach
  void setUp() throws IOException {
    Files.createDirectory(directory.resolve("source"));
    for (var name : List.of("bridge", "host-local", "portmap")) {
      var plugin = Files.writeString(directory.resolve("source/" + name), HOST_LOCAL);
      assertThat(plugin.toFile().setExecutable(true)).isTrue();
      Files.setLastModifiedTime(plugin, FileTime.fromMillis(1_000));
    }
  }

  @Test
  void copiesUpgradesAndRemovesMissingPlugins() throws IOException {
    var scripts = scripts();
    assertThat(scripts.areInstalled()).isFalse();
    scripts.install();
    assertThat(scripts.areInstalled()).isTrue();
    assertThat(bin("bridge")).isExecutable().hasContent(HOST_LOCAL);
    assertThat(bin("selvedge-ipam")).isExecutable();

    upgrade("bridge");
    assertThat(scripts.areInstalled()).isFalse();
    scripts.install();
    assertThat(scripts.areInstalled()).isTrue();
    assertThat(bin("bridge")).isExecutable().hasContent("new");

    scripts.remove();
    assertThat(bin("")).isEmptyDirectory();
  }

  @Test
  void neverChangesPluginsOfOtherPrograms() throws IOException {
    var scripts = scripts();
    Files.createDirectory(bin(""));
    Files.writeString(bin("bridge"), "installed before");
    scripts.install();
    Files.writeString(bin("portmap"), "installed later");
    upgrade("bridge");
    upgrade("portmap");

    assertThat(scripts.areInstalled()).isTrue();
    scripts.install();
    scripts.remove();

    assertThat(bin("").toFile().list()).containsExactlyInAnyOrder("bridge", "portmap");
    assertThat(bin("bridge")).hasContent("installed before");
    assertThat(bin("portmap")).hasContent("installed later");
  }

  /** Multus passes every argument twice. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void releasedAddressReturnsOnlyToItsPod(int repetitions) throws IOException {
    scripts().install();
    assertThat(ipam("ADD", "a", repetitions)).contains("10.0.0.1/");
    ipam("DEL", "a", repetitions);
    assertThat(ipam("ADD", "b", repetitions)).contains("10.0.0.2/");
    assertThat(ipam("ADD", "a", repetitions)).contains("10.0.0.1/");
  }

  @Test
  void usesReleasedAddressOnlyIfNoOtherIsFree() throws IOException {
    scripts().install();
    for (int pod = 1; pod < 8; pod++) {
      ipam("ADD", "old" + pod, 1);
    }
    Files.delete(bin("host-local.count"));
    assertThat(ipam("ADD", "new", 1)).contains("10.0.0.0/");
    assertThat(ipam("ADD", "last", 1)).contains("10.0.0.1/");
  }

  private String ipam(String verb, String pod, int repetitions) throws IOException {
    var arguments = "K8S_POD_NAMESPACE=shop;K8S_POD_NAME=%s;".formatted(pod).repeat(repetitions);
    var environment =
        Map.of(
            "CNI_COMMAND",
            verb,
            "CNI_CONTAINERID",
            "id-" + pod,
            "CNI_NETNS",
            "/",
            "CNI_ARGS",
            arguments);
    var output =
        new CommandRunner(List.of())
            .attempt(
                environment, "{\"name\":\"selvedge\"}", List.of(bin("selvedge-ipam").toString()));
    assertThat(output.exit()).as("%s", output).isZero();
    return output.stdout();
  }

  private void upgrade(String name) throws IOException {
    Files.setLastModifiedTime(
        Files.writeString(directory.resolve("source/" + name), "new"), FileTime.fromMillis(2_000));
  }

  private CniPluginInstaller scripts() {
    return new CniPluginInstaller(
        bin(""), directory.resolve("leases"), directory.resolve("source"));
  }

  private Path bin(String name) {
    return directory.resolve("bin").resolve(name);
  }
}
