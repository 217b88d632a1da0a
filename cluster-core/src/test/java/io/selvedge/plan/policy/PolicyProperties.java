// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.TransportProtocol;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests the incremental compiler and the treatment of unknown labels on random clusters. */
class PolicyProperties {
  @Property(tries = 40)
  void incrementalChangesMatchFullCompilation(@ForAll long seed) {
    var world = new RandomPolicyWorld(seed);
    var random = new SplittableRandom(seed);
    var compiler = new PolicyCompiler();
    var table = new HashSet<CompiledPolicyPart>();
    for (int step = 0; step < 20; step++) {
      for (int i = random.nextInt(4); i >= 0; i--) {
        world.mutate();
      }
      var inputs = world.inputs();
      var change = compiler.update(inputs);
      assertThat(Collections.disjoint(change.removed(), change.added())).isTrue();
      change.removed().forEach(resource -> assertThat(table.remove(resource)).isTrue());
      change.added().forEach(resource -> assertThat(table.add(resource)).isTrue());

      assertThat(table).isEqualTo(new HashSet<>(new PolicyCompiler().update(inputs).added()));
      assertThat(new HashSet<>(compiler.resources())).isEqualTo(table);
      assertThat(compiler.resources()).hasSameSizeAs(table);
      assertThat(compiler.update(inputs).isEmpty()).isTrue();
    }
  }

  @Property(tries = 200)
  void unknownLabelsNeverAllowMoreThanActualLabels(@ForAll long seed) {
    var world = new RandomPolicyWorld(seed);
    var random = new SplittableRandom(seed);
    var resolver = PodByAddressResolver.of(world.inputs());
    var partial = PolicyEvaluator.of(world.snapshot());
    var complete = PolicyEvaluator.of(world.completeSnapshot());
    var addresses = RandomPolicyWorld.addresses(random.nextBoolean());
    for (int i = 0; i < 100; i++) {
      var client = resolver.end(addresses.get(random.nextInt(addresses.size())));
      var server = resolver.end(addresses.get(random.nextInt(addresses.size())));
      var protocol = List.of(TransportProtocol.values()).get(random.nextInt(3));
      int port = 80 + random.nextInt(2);
      var known = new PolicyEvaluatedFlow(client, server, protocol, port);
      var actual =
          new PolicyEvaluatedFlow(complete(world, client), complete(world, server), protocol, port);
      for (var direction : Direction.values()) {
        if (partial.evaluate(known, direction).allowed()) {
          assertThat(complete.evaluate(actual, direction).allowed())
              .as("%s of %s", direction, actual)
              .isTrue();
        }
      }
    }
  }

  private static PolicyEvaluatedFlow.End complete(
      RandomPolicyWorld world, PolicyEvaluatedFlow.End end) {
    var pod = end.pod();
    return pod == null ? end : new PolicyEvaluatedFlow.End(world.complete(pod), end.address());
  }
}
