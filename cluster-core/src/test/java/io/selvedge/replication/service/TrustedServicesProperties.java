// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** Compares the incrementally maintained data of a snapshot with a computation from all parts. */
class TrustedServicesProperties {
  private static final List<String> SERVICES = List.of("shop/a", "shop/a-1", "shop/ab", "shop/b");
  private static final List<String> SUFFIXES = List.of("", "#1", "#2");

  @Property(tries = 200)
  void budgetAndChangedPartsEqualFullComputation(
      @ForAll @Size(min = 5, max = 40) List<@IntRange(max = 47) Integer> steps,
      @ForAll @IntRange(max = 15) int budget) {
    var parts = new TreeMap<String, ServiceSpec>();
    var snapshot = TrustedServices.NONE;
    for (int step : steps) {
      var service = SERVICES.get(step % 4);
      var name = service + SUFFIXES.get(step / 4 % 3);
      var spec = step < 12 ? null : spec(service, step / 12);
      var replaced = spec == null ? parts.remove(name) : parts.put(name, spec);
      var before = snapshot;
      snapshot = snapshot.toBuilder().put(name, spec).build();

      assertThat(snapshot.changedPartsSince(before))
          .isEqualTo(new TreeSet<>(Objects.equals(replaced, spec) ? List.of() : List.of(name)));
      assertThat(snapshot.part(name)).isEqualTo(spec);
      var omitted = snapshot.overBudget(budget);
      assertThat(omitted).isEqualTo(overBudget(parts, budget));
      assertThat(snapshot.without(omitted).overBudget(budget)).isEmpty();
    }
  }

  private static SortedSet<String> overBudget(Map<String, ServiceSpec> parts, long budget) {
    var omitted = new TreeSet<String>();
    long remaining = budget;
    for (var service : SERVICES.stream().filter(parts::containsKey).toList()) {
      long cost =
          SUFFIXES.stream()
              .flatMap(suffix -> Stream.ofNullable(parts.get(service + suffix)))
              .mapToLong(part -> part.pods().size())
              .sum();
      if (cost <= remaining) {
        remaining -= cost;
      } else {
        omitted.add(service);
      }
    }
    return omitted;
  }

  private static ServiceSpec spec(String id, int pods) {
    return ServiceSpec.tombstone("shop", id.substring(id.indexOf('/') + 1))
        .withPods(
            IntStream.rangeClosed(1, pods)
                .mapToObj(pod ->
                    new ServiceSpec.Pod(
                        null,
                        "pod" + pod,
                        IpAddress.parse("10.0.0." + pod),
                        ServiceSpec.PodAttributes.DEFAULT))
                .toList());
  }
}
