// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import static io.selvedge.cloud.CertificateRenewalLoop.isReachable;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Tests the selection of the nodes for which a certificate renewal is attempted. */
class CertificateRenewalLoopTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void connectorSkipsNodesWithoutRecentResponse() {
    assertThat(isReachable(true, NOW.minusSeconds(5), NOW)).isTrue();
    assertThat(isReachable(true, NOW.minusSeconds(60), NOW)).isFalse();
    assertThat(isReachable(true, null, NOW)).isFalse();
  }

  @Test
  void separateAuthorityAlsoTriesNodeWhoseLastQueryFailed() {
    assertThat(isReachable(false, NOW.minusSeconds(60), NOW)).isTrue();
    assertThat(isReachable(false, null, NOW)).isTrue();
  }
}
