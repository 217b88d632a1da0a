// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.pki.RecordKeyPair;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JoinTokenHistoryTest {
  @Test
  void limitsTokenUsesPerDay() throws IOException {
    var key = RecordKeyPair.generate(new SecureRandom()).recordKey();
    var spent = new JoinTokenHistory("edge1", List.of());
    for (int i = 0; i < JoinTokenHistory.MAX_JOINS_PER_DAY; i++) {
      spent = spent.with(token(i), key, Instant.EPOCH);
    }
    var full = spent;
    assertThat(full.with(token(0), key, Instant.EPOCH))
        .as("repeating a request with the same token")
        .isEqualTo(full);
    assertThatThrownBy(() -> full.with(token(9), key, Instant.EPOCH))
        .hasMessageContaining("token joins per day");
    assertThat(full.with(token(9), key, Instant.EPOCH.plus(Duration.ofDays(1))).uses())
        .hasSize(JoinTokenHistory.MAX_JOINS_PER_DAY + 1);
  }

  @Test
  void rejectsTokenIssuedBeforePolicyCutoff() {
    var policy = new TokenReusePolicy(Instant.EPOCH.plusSeconds(1), Set.of());
    assertThatThrownBy(() -> policy.after(token(0), Set.of(), Set.of()))
        .hasMessageContaining("use a newer token");
  }

  private static BoundServiceAccountToken token(int number) {
    return new BoundServiceAccountToken("JTI=" + number, Instant.EPOCH, "edge1", "uid", false);
  }
}
