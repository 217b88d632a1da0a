// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.PodByAddressResolver;
import io.selvedge.plan.policy.PolicyCompiler;
import io.selvedge.plan.policy.PolicyEvaluatedFlow;
import io.selvedge.plan.policy.PolicyEvaluator;
import io.selvedge.plan.policy.RandomPolicyWorld;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests that the compiled rules give the same verdicts as the reference evaluator. */
class CompiledPolicyProperties {
  @Property(tries = 150)
  void compiledRulesAgreeWithTheEvaluator(@ForAll long seed) throws IOException {
    var world = new RandomPolicyWorld(seed);
    var compiler = new PolicyCompiler();
    var table = new MemoryPolicyTable();
    table.sync("cni0", List.of(), compiler.update(world.inputs()).added());
    for (int step = 0; step < 5; step++) {
      world.mutate();
      table.change(compiler.update(world.inputs()));
    }

    var inputs = world.inputs();
    var evaluator = PolicyEvaluator.of(world.snapshot());
    var resolver = PodByAddressResolver.of(inputs);
    var local = new HashSet<IpAddress>();
    for (var attachment : inputs.attachments()) {
      for (var address : attachment.addresses()) {
        assertThat(table.isOpen(attachment.hostInterface(), address)).isTrue();
        local.add(address);
      }
    }
    var random = new SplittableRandom(seed);
    for (var pod : new TreeSet<>(local)) {
      var node = RandomPolicyWorld.address(1, 1, pod.isV6());
      for (var other : RandomPolicyWorld.addresses(pod.isV6())) {
        for (int i = 0; i < 3 && !other.equals(pod); i++) {
          int kind = random.nextInt(10);
          var protocol = kind == 0 ? null : List.of(TransportProtocol.values()).get(kind % 3);
          int port = RandomPolicyWorld.PORTS.get(random.nextInt(4));
          var client = random.nextBoolean() ? pod : other;
          var server = client.equals(pod) ? other : pod;
          var connection =
              new PolicyEvaluatedFlow(resolver.end(client), resolver.end(server), protocol, port);
          boolean egress =
              !local.contains(client) || evaluator.evaluate(connection, Direction.EGRESS).allowed();
          boolean ingress =
              !local.contains(server)
                  || evaluator.evaluate(connection, Direction.INGRESS).allowed();
          assertThat(table.allows(client, server, protocol, port))
              .as("%s", connection)
              .isEqualTo(egress && ingress);

          var toNode =
              new PolicyEvaluatedFlow(
                  resolver.end(pod),
                  resolver.end(node),
                  protocol,
                  port,
                  PolicyEvaluatedFlow.ExemptionReason.TO_OWN_NODE);
          assertThat(table.allowsToNode(pod, node, protocol, port))
              .as("%s", toNode)
              .isEqualTo(evaluator.allows(toNode));
        }
      }
    }
  }
}
