// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the recovery from the states in which an interrupted Helm process leaves a release. */
class HelmReleaseTest {
  @ParameterizedTest
  @CsvSource({
    "deployed, '', 1",
    "pending-install, 1, 1",
    "failed pending-upgrade, 1 2, 2",
    "superseded deployed pending-upgrade, 3, 2",
    "deployed failed, '', 1",
    "deployed failed pending-rollback, 3, 1",
    "superseded uninstalled, '', 0",
    "superseded uninstalled failed, 1 2 3, 3"
  })
  void discardsOnlyUnfinishedRevisionsAndRetainsTheLastWorkingValues(
      String history, String discarded, int retained) {
    var revisions = new ArrayList<HelmRelease.Revision>();
    for (var status : history.split(" ", -1)) {
      int number = revisions.size() + 1;
      revisions.add(
          new HelmRelease.Revision(
              "" + number,
              number,
              status,
              "0.1.0",
              ChartValues.parse("revision: " + number),
              "",
              false));
    }
    var release = new HelmRelease(revisions);
    assertThat(
            release.abandoned().stream()
                .map(HelmRelease.Revision::secret)
                .collect(Collectors.joining(" ")))
        .isEqualTo(discarded);
    assertThat(release.values().path("revision").asInt()).isEqualTo(retained);
  }

  /**
   * Each revision is TAG, optionally followed by a mark: failed (!), a rollback (<) or new rollout
   * values (+).
   */
  @ParameterizedTest
  @CsvSource({
    "a b, a, 1",
    "a b, b, 1",
    "a b b b+, a, 1",
    "a b b+, b, 1",
    "a b c, a, 1",
    "a b c, c, 2",
    "a b c!, b, 2",
    "a b c!, c, 2",
    "a b!, b, 1",
    "a b c! d!, a, 1",
    "a b a<, a, 3",
    "a b a< c, a, 3"
  })
  void rollsBackToTheLastRevisionThatWorked(String history, String proven, int expected) {
    assertThat(release(history).rollbackTarget(null, proven).number()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "a b, b, 2",
    "a b, a, 1",
    "a b!, a, 1",
    "a a!, a, 1",
    "a b!, '', 1",
    "a b!, b, 2",
    "a b c! d!, a, 1",
    "a b a<, a, 3"
  })
  void findsTheLastRevisionWhoseImagesWork(String history, String proven, int expected) {
    assertThat(release(history).lastWorking(proven).map(HelmRelease.Revision::number))
        .contains(expected);
  }

  @Test
  void rollsBackOnlyToCompleteRevisions() {
    assertThat(release("a b c").rollbackTarget(2, "a").number()).isEqualTo(2);
    assertThatThrownBy(() -> release("a b! c").rollbackTarget(2, "a"))
        .hasMessageContaining("helm history");
    assertThatThrownBy(() -> release("a a+").rollbackTarget(null, "a"))
        .hasMessageContaining("helm history");
  }

  private static HelmRelease release(String history) {
    var revisions = new ArrayList<HelmRelease.Revision>();
    for (var each : history.split(" ", -1)) {
      var tag = each.substring(0, 1);
      revisions.add(
          new HelmRelease.Revision(
              "",
              revisions.size() + 1,
              each.endsWith("!") ? "failed" : "superseded",
              "0.1.0",
              ChartValues.parse("{ tag: %s, rollout: %s }".formatted(tag, each.endsWith("+"))),
              tag,
              each.endsWith("<")));
    }
    return new HelmRelease(revisions);
  }
}
