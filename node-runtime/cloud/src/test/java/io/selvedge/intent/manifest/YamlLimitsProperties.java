// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.selvedge.intent.ManifestError;
import java.time.Duration;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that malformed or hostile YAML causes only an error message, and never a crash or
 * excessive resource use.
 */
class YamlLimitsProperties {
  private static final String MUTATION_CHARS = "[]{}:,-#&*!|>'\"%@`?~ \n\t\\\u0000\u00e90aA";

  @Example
  void limitsNestingDepth() {
    int atLimit = BoundedYamlParser.DEPTH_MAX;

    assertThat(error("[".repeat(atLimit) + "]".repeat(atLimit))).contains("must be a mapping");
    assertThat(error("[".repeat(atLimit + 1) + "]".repeat(atLimit + 1)))
        .contains("a.yaml:1:65: is nested more than 64 levels deep");
  }

  @Example
  void limitsValueCountIncludingExpandedAliases() {
    var atLimit = "[" + "a,".repeat(BoundedYamlParser.NODES_MAX - 1) + "]\n";
    var withAliases = "x0: &x0 [" + "a,".repeat(300) + "]\nx1: [" + "*x0,".repeat(700) + "]\n";

    assertThat(error(atLimit + "---\n[a]")).contains("must be a mapping");
    assertThat(error(atLimit.replace("]", "a]"))).contains("has more than 200000 values");
    assertThat(error(withAliases)).contains("has more than 200000 values");
    assertThat(error("x: &x [*x]")).contains("contains itself through the alias *x");
  }

  @Example
  void parsesVeryLongScalarQuickly() {
    var text = "x: " + "a".repeat(YamlField.LENGTH_MAX);

    assertThat(assertTimeout(Duration.ofSeconds(20), () -> error(text)))
        .contains("apiVersion: is missing");
  }

  @Example
  void truncatesLongValueInErrorMessage() {
    assertThat(error("apiVersion: v1\nkind: " + "x".repeat(100_000))).hasSizeLessThan(600);
  }

  @Property(tries = 2_000)
  void acceptsOrRejectsRandomlyEditedManifests(@ForAll long seed) {
    var random = new Random(seed);
    var text = new StringBuilder(SampleManifests.fabricOf(2));
    for (int edit = random.nextInt(8); edit >= 0; edit--) {
      int at = random.nextInt(text.length());
      var piece = String.valueOf(MUTATION_CHARS.charAt(random.nextInt(MUTATION_CHARS.length())));
      switch (random.nextInt(3)) {
        case 0 -> text.insert(at, piece.repeat(1 + random.nextInt(3)));
        case 1 -> text.replace(at, Math.min(text.length(), at + 1), piece);
        default -> text.setLength(at + 1);
      }
    }

    var read = ManifestReader.read("a.yaml", text.toString());

    assertThat(read.declarations().size() + read.rejections().size()).isPositive();
  }

  private static String error(String text) {
    return ManifestReader.read("a.yaml", text).rejections().stream()
        .map(rejection -> rejection.error())
        .map(ManifestError::toString)
        .findFirst()
        .orElse("");
  }
}
