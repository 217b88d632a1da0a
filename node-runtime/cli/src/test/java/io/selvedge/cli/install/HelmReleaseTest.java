// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.stream.Collectors;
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
                            ChartValues.parse("revision: " + number)));
        }
        var release = new HelmRelease(revisions);
        assertThat(
                        release.abandoned().stream()
                                .map(HelmRelease.Revision::secret)
                                .collect(Collectors.joining(" ")))
                .isEqualTo(discarded);
        assertThat(release.values().path("revision").asInt()).isEqualTo(retained);
    }
}
