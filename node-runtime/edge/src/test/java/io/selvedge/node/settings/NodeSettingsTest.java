// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Backoff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the default node settings and the error messages for invalid settings. */
class NodeSettingsTest {
  private static final String MINIMAL_CONFIG =
      "selvedge.node { name = edge1, data-dir = /d, enrollment = /e }\n";

  @TempDir private Path directory = Path.of("");

  @Test
  void loadsDefaultsFromReferenceConf() throws IOException {
    var settings = load(MINIMAL_CONFIG);
    assertThat(settings)
        .isEqualTo(
            new NodeSettings(
                "edge1",
                Path.of("/d"),
                Path.of("/e"),
                7946,
                new NodeSettings.LanSettings(7947),
                7948,
                2551,
                "selvedge0",
                "auto",
                false,
                Path.of("/usr/sbin/charon-systemd"),
                Path.of("/etc/cni/net.d"),
                "cni0",
                Path.of("/var/lib/cni/networks"),
                "selvedge-probe",
                new NodeSettings.ReconcileSettings(
                    Duration.ofSeconds(30),
                    Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(30))),
                1 << 20,
                2552,
                0,
                settings.all()));
  }

  @Test
  void reportsInvalidSetting() {
    assertThatThrownBy(() -> load("selvedge.node { data-dir = /d, enrollment = /e }"))
        .hasMessageContaining("selvedge.node.name must be set");
    assertThatThrownBy(() -> load(MINIMAL_CONFIG + "selvedge.node.control-port = 70000"))
        .hasMessageContaining("selvedge.node.control-port must be a port from 1 to 65535");
    assertThatThrownBy(() -> load(MINIMAL_CONFIG + "selvedge.node.metrics.port = -1"))
        .hasMessageContaining("selvedge.node.metrics.port must be a port from 1 to 65535");
    assertThatThrownBy(() -> load(MINIMAL_CONFIG + "selvedge.node.reconcile.interval = 0s"))
        .hasMessageContaining("selvedge.node.reconcile.interval must be greater than zero");
    assertThatThrownBy(() -> load(MINIMAL_CONFIG + "selvedge.node.reconcile.backoff-min = 1m"))
        .hasMessageContaining("reconcile.backoff-min must be at most backoff-max");
    assertThatThrownBy(() -> load("selvedge.node { name = "))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> NodeSettings.load(directory.resolve("none.conf")))
        .hasMessageContaining("no such file");
  }

  @Test
  void readsDisabledChecksAndRejectsUnknownNames() throws IOException {
    var setting = MINIMAL_CONFIG + "selvedge.node.disabled-checks = ";
    assertThat(load(MINIMAL_CONFIG).disabledChecks()).isEmpty();
    assertThat(load(setting + "\"egress,edges\"").disabledChecks())
        .containsExactlyInAnyOrder("egress", "edges");
    assertThatThrownBy(() -> load(setting + "ingress"))
        .hasMessageContainingAll("disabled-checks", "published-ports");
  }

  private NodeSettings load(String text) throws IOException {
    return NodeSettings.load(Files.writeString(directory.resolve("node.conf"), text));
  }
}
