// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a support bundle omits secrets that appear in settings or logs. */
class SupportBundleCommandTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgresql://db/journal?user=a&password=SECRET&ssl=true",
        "postgresql://a:SECRET@db/journal",
        "selvedge join selvedge-join-SECRET",
        "Bearer eyJhbGc.SECRET.SECRET",
        "-----BEGIN EC PRIVATE KEY-----\nSECRET\n-----END EC PRIVATE KEY-----"
      })
  void redactsSecretAndKeepsSurroundingText(String text) {
    assertThat(SupportBundleCommand.redacted("before " + text + " after"))
        .doesNotContain("SECRET")
        .startsWith("before ")
        .endsWith(" after");
  }
}
