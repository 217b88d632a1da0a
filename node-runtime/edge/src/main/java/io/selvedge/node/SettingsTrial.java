// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Problem;
import io.selvedge.node.settings.HelmSettings;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.LocalNodeHealth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Tries new {@link HelmSettings}, and returns to the previous ones if the node reaches no
 * connector. The new settings are blamed only if the previous ones then work. Each switch restarts
 * the agent.
 */
public final class SettingsTrial {
  /**
   * A tunnel of the previous agent may still work at first, so a short connection proves nothing.
   */
  private static final int STABLE_SECONDS = 30;

  private static final int TIMEOUT_SECONDS = 90;
  private static final int RETRY_SECONDS = 3_600;

  /** An outage may end just when the node returns, so the settings get a second chance. */
  private static final int MAX_REVERTS = 2;

  /** Each start stores the next stage at once, so an agent that crashes also advances. */
  private enum Stage {
    FIRST_TRY,
    SECOND_TRY,
    /** The previous settings are in effect, and may or may not work. */
    FALLBACK,
    /** The previous settings are in effect, and have worked where the new ones did not. */
    REVERTED
  }

  private final Path dataDir;
  private final String desired;
  private String previous = HelmSettings.NONE;
  private Stage stage = Stage.FIRST_TRY;
  private int reverts;
  private long disconnectedAt;

  /** Selects the settings for this start of the agent, and stores them for {@code NodeSettings}. */
  public SettingsTrial(Path dataDir, String desired) throws IOException {
    this.dataDir = dataDir;
    this.desired = desired;
    var saved = HelmSettings.read(dataDir);
    if (saved.size() == 5) {
      previous = saved.get(1);
      if (desired.equals(saved.get(2)) && !desired.equals(previous)) {
        try {
          stage = Stage.valueOf(saved.get(3));
          reverts = Integer.parseInt(saved.get(4));
        } catch (IllegalArgumentException _) {
          // A damaged file only repeats the trial.
        }
      }
    }
    if (!desired.equals(previous)) {
      save(
          switch (stage) {
            case FIRST_TRY -> Stage.SECOND_TRY;
            case SECOND_TRY -> Stage.FALLBACK;
            case FALLBACK -> Stage.FIRST_TRY;
            case REVERTED -> Stage.REVERTED;
          });
    } else if (!saved.isEmpty()) {
      save(Stage.FIRST_TRY);
    }
  }

  /** Returns whether the agent must restart with other settings. Call it every few seconds. */
  boolean needsRestart(long uptimeSeconds, boolean connected, ActiveProblems problems)
      throws IOException {
    if (isSettled()) {
      return false;
    }
    boolean timedOut = uptimeSeconds > TIMEOUT_SECONDS;
    if (isTrying()) {
      if (!connected) {
        disconnectedAt = uptimeSeconds;
      } else if (uptimeSeconds - disconnectedAt >= STABLE_SECONDS) {
        previous = desired;
        save(Stage.FIRST_TRY);
      }
      return timedOut && !connected && restartIn(Stage.FALLBACK);
    }
    if (stage == Stage.FALLBACK && connected && !timedOut) {
      reverts++;
      stage = Stage.REVERTED;
      save(stage);
    }
    if (stage == Stage.FALLBACK) {
      return connected || uptimeSeconds > RETRY_SECONDS; // The node was merely offline.
    }
    problems.set(
        LocalNodeHealth.SETTINGS_REVERTED,
        Problem.error(
            "the node reached no connector with its new settings, and returned to the previous"
                + " ones",
            "correct the Helm value nodeSettings, or run 'selvedge rollback' on the workstation"));
    return reverts < MAX_REVERTS && uptimeSeconds > RETRY_SECONDS && restartIn(Stage.FIRST_TRY);
  }

  public String restartReason() {
    return isTrying()
        ? "the new nodeSettings reach no connector, so the node returns to the previous settings"
        : "the node tries the new nodeSettings again";
  }

  private boolean isTrying() {
    return stage == Stage.FIRST_TRY || stage == Stage.SECOND_TRY;
  }

  boolean isSettled() {
    return desired.equals(previous);
  }

  private boolean restartIn(Stage next) throws IOException {
    save(next);
    return true;
  }

  /** Stores the state with the stage of the next start. */
  private void save(Stage next) throws IOException {
    var lines =
        List.of(isTrying() ? desired : previous, previous, desired, next.name(), "" + reverts);
    if (!lines.equals(HelmSettings.read(dataDir))) {
      SecretFile.createDirectories(dataDir);
      AtomicFile.write(dataDir.resolve(HelmSettings.FILE), String.join("\n", lines));
    }
  }
}
