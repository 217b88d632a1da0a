// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that the ordering of pods takes their state into account. A sorted set compares elements by
 * their ordering, so a change that the ordering ignores would never be published.
 */
class PodSetEqualityTest {
  private static final IpAddress ADDRESS = IpAddress.parse("10.244.1.7");

  @Test
  void servicesDifferByPodCondition() {
    assertThat(
            Stream.of(ServiceSpec.EndpointCondition.values())
                .map(condition ->
                    ServiceSpec.tombstone("shop", "till")
                        .withPods(
                            List.of(
                                new ServiceSpec.Pod(
                                    null,
                                    "till-0",
                                    ADDRESS,
                                    ServiceSpec.PodAttributes.DEFAULT.withCondition(condition)))))
                .toList())
        .satisfies(PodSetEqualityTest::assertAllDistinct);
  }

  @Test
  void localPodsDifferByClaim() {
    assertThat(
            Stream.of(LocalServicePods.ReportedState.values())
                .map(claim ->
                    new LocalServicePods(
                        new TreeSet<>(
                            List.of(
                                new LocalServicePods.Entry(
                                    "shop/till", "till-0", ADDRESS, claim, 0, false))),
                        false))
                .toList())
        .satisfies(PodSetEqualityTest::assertAllDistinct);
  }

  private static void assertAllDistinct(List<?> all) {
    all.forEach(value -> assertThat(all.stream().filter(value::equals)).hasSize(1));
  }
}
