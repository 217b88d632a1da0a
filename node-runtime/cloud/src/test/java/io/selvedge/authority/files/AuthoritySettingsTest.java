// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.audit.AuditRetention;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.AuthorityDirectories.KubernetesSource;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the defaults and error messages of the settings that only cloud nodes read. */
class AuthoritySettingsTest {
  private static final String MINIMAL_CONFIG =
      "selvedge.node { name = cloud1, data-dir = /d, enrollment = /e }\n";

  @TempDir private Path directory = Path.of("");

  @Test
  void referenceConfHasTheseDefaults() throws IOException {
    assertThat(load(""))
        .isEqualTo(
            new AuthoritySettings(
                new JournalSettings.H2(Path.of("/d/journal")),
                new AuditRetention(Duration.ofDays(400)),
                Path.of("/e/authority.key"),
                null));
  }

  @Test
  void acceptsRetentionOfZeroOrAtLeastOneDay() throws IOException {
    var setting = "selvedge.node.authority.audit-retention = ";
    assertThat(load(setting + "0").retention().retainsAll()).isTrue();
    assertThat(load(setting + "1d").retention().retainsAll()).isFalse();
    // A number without a unit means milliseconds.
    for (var invalid : List.of("400", "23h", "-2d")) {
      assertThatThrownBy(() -> load(setting + invalid))
          .hasMessageContaining("audit-retention")
          .hasMessageContaining("must be at least one day");
    }
  }

  @Test
  void readsManifestRegistrationAndStateDirectories() throws IOException {
    var settings = load("selvedge.node.intent { folder = /f, registrations = /r, state = /s }");
    assertThat(settings.directories())
        .isEqualTo(new AuthorityDirectories(Path.of("/f"), Path.of("/r"), Path.of("/s")));
    assertThat(settings.key()).isEqualTo(Path.of("/s/authority.key"));
  }

  @Test
  void readsKubernetesSourceInsteadOfManifestDirectory() throws IOException {
    var rest = "registrations = /r, state = /s }\n";
    assertThat(load("selvedge.node.intent { kubernetes = /k, " + rest).directories())
        .isEqualTo(
            new AuthorityDirectories(
                Path.of("/s"),
                Path.of("/r"),
                Path.of("/s"),
                new KubernetesSource(
                    new KubeApiConnectionConfig(Path.of("/k")),
                    EnumSet.allOf(IntentObjectKind.class),
                    0.1)));
    assertThat(
            load("selvedge.node.authority.mcs = off\n"
                    + "selvedge.node.intent { kubernetes = in-cluster, "
                    + rest)
                .directories())
        .extracting(AuthorityDirectories::cluster)
        .extracting(AuthorityDirectories.KubernetesSource::kinds)
        .isEqualTo(EnumSet.complementOf(EnumSet.of(IntentObjectKind.SERVICE_EXPORT)));
    var withoutServices = "selvedge.node.authority.services = off\n";
    var inPod =
        load(withoutServices + "selvedge.node.intent { kubernetes = in-cluster, " + rest)
            .directories();
    assertThat(inPod)
        .extracting(AuthorityDirectories::cluster)
        .isEqualTo(
            new KubernetesSource(
                new KubeApiConnectionConfig(null), IntentObjectKind.withoutServices(), 0.1));
    assertThatThrownBy(() -> load("selvedge.node.intent { kubernetes = /k, folder = /f, " + rest))
        .hasMessageContaining("remove one of them");
    assertThatThrownBy(() ->
            load(
                "selvedge.node.authority.removal-limit = 10\n"
                    + "selvedge.node.intent { kubernetes = /k, "
                    + rest))
        .hasMessageContaining("removal-limit 10.0: use a fraction from 0 to 1");
  }

  @Test
  void readsPostgresJournalUrl() throws IOException {
    var settings =
        load(
            """
            selvedge.node.authority {
              journal = "postgresql://db.example.org/fabric?user=op"
              password-file = /etc/selvedge/journal.password
            }
            """);
    assertThat(settings.journal()).hasToString("postgresql://db.example.org:5432/fabric?user=op");
  }

  @Test
  void errorIdentifiesInvalidSetting() {
    assertThatThrownBy(() -> load("selvedge.node.authority.journal = oracle"))
        .hasMessageContaining("selvedge.node.authority.journal is 'oracle'");
    assertThatThrownBy(() -> load("selvedge.node.intent { folder = /f }"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("intent.registrations");
  }

  private AuthoritySettings load(String text) throws IOException {
    var file = Files.writeString(directory.resolve("node.conf"), MINIMAL_CONFIG + text);
    return AuthoritySettings.of(NodeSettings.load(file));
  }
}
