// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.node.settings.HelmSettings;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.ActiveProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plays the starts of an agent, whose settings are recognizable by their {@code interface}. */
class SettingsTrialTest {
  private static final LongPredicate ONLINE = connectedAfter(4);
  private static final LongPredicate OFFLINE = connectedAfter(Long.MAX_VALUE);
  private static final long NEVER = -1;

  @TempDir private Path directory = Path.of("");
  private ActiveProblems problems = new ActiveProblems();
  private String active = "";

  @BeforeEach
  void startWithProvenSettings() throws IOException {
    Files.writeString(
        directory.resolve("node.conf"),
        "selvedge.node { name = a, data-dir = \"%s\", enrollment = /e, interface = file }"
            .formatted(directory));
    assertThat(run("old", ONLINE)).isEqualTo(NEVER);
    assertThat(active).isEqualTo("old");
  }

  @Test
  void returnsToPreviousSettingsAndRetriesOnlyOnce() throws IOException {
    for (long restart : new long[] {3_602, NEVER}) {
      assertThat(run("new", second -> second < 10)).as("an old tunnel worked").isEqualTo(92);
      assertThat(active).isEqualTo("new");
      assertThat(run("new", ONLINE)).isEqualTo(restart);
      assertThat(active).isEqualTo("old");
      assertThat(problems.faults()).containsOnlyKeys("settings");
    }
    assertThat(run("new", OFFLINE)).as("after a reboot").isEqualTo(NEVER);
    assertThat(active).isEqualTo("old");
    assertThat(problems.faults()).containsOnlyKeys("settings");

    assertThat(run("old", OFFLINE)).as("after a rollback").isEqualTo(NEVER);
    assertThat(problems.all()).isEmpty();
    assertThat(run("new", ONLINE)).isEqualTo(NEVER);
    assertThat(active).isEqualTo("new");
  }

  @Test
  void neverAbandonsSettingsThatHaveWorked() throws IOException {
    assertThat(run("new", second -> second < 60)).isEqualTo(NEVER);
    assertThat(run("new", OFFLINE)).isEqualTo(NEVER);
    assertThat(active).isEqualTo("new");
  }

  @Test
  void doesNotBlameSettingsForAnOutage() throws IOException {
    for (var previousSettings : new LongPredicate[] {OFFLINE, second -> second > 500}) {
      assertThat(run("new", OFFLINE)).isEqualTo(92);
      assertThat(run("new", previousSettings)).isEqualTo(previousSettings.test(502) ? 502 : 3_602);
      assertThat(active).isEqualTo("old");
      assertThat(problems.all()).isEmpty();
    }
    assertThat(run("new", ONLINE)).isEqualTo(NEVER);
    assertThat(active).isEqualTo("new");
  }

  @Test
  void returnsIfTheAgentCannotStart() throws IOException {
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> run("no name", ONLINE)).hasMessageContaining("interface");
    }
    run("no name", ONLINE);
    assertThat(active).isEqualTo("old");
    assertThat(problems.faults()).containsOnlyKeys("settings");

    assertThat(run("corrected", ONLINE)).isEqualTo(NEVER);
    assertThat(active).isEqualTo("corrected");
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void usesTheFileAgainWithoutHelmSettings() throws IOException {
    var _ = new SettingsTrial(directory, HelmSettings.NONE);
    assertThat(NodeSettings.load(directory.resolve("node.conf")).ownDevice()).isEqualTo("file");
  }

  /** Runs an agent for up to a day, and returns the second in which it restarts. */
  private long run(String device, LongPredicate isConnected) throws IOException {
    problems = new ActiveProblems();
    var trial = new SettingsTrial(directory, "[{\"interface\":\"%s\"}]".formatted(device));
    active = NodeSettings.load(directory.resolve("node.conf")).ownDevice();
    for (long second = 2; second < 86_400; second += 2) {
      if (trial.needsRestart(second, isConnected.test(second), problems)) {
        return second;
      }
    }
    return NEVER;
  }

  private static LongPredicate connectedAfter(long seconds) {
    return second -> second > seconds;
  }
}
