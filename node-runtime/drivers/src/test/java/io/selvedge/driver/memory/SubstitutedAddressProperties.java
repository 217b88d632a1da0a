// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.PodByAddressResolver;
import io.selvedge.plan.policy.PolicyCompiler;
import io.selvedge.plan.policy.PolicyEvaluatedFlow;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.ExemptionReason;
import io.selvedge.plan.policy.PolicyEvaluator;
import io.selvedge.plan.policy.PolicyNatAddressMap;
import io.selvedge.plan.policy.PolicyNatAddressMap.RelayedPort;
import io.selvedge.plan.policy.RandomPolicyWorld;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests that the rules for a gateway address give the verdicts for the servers behind it. */
class SubstitutedAddressProperties {
  private static final TransportProtocol TCP = TransportProtocol.TCP;

  @Property(tries = 100)
  void rulesForGatewaysAgreeWithTheEvaluatorOnRealAddresses(@ForAll long seed, @ForAll boolean v6)
      throws IOException {
    var world = new RandomPolicyWorld(seed);
    var random = new SplittableRandom(seed);
    var compiler = new PolicyCompiler();
    var table = new MemoryPolicyTable();
    table.sync("cni0", List.of(), compiler.update(world.inputs()).added());
    var gateways =
        List.of(RandomPolicyWorld.address(7, 1, v6), RandomPolicyWorld.address(8, 1, v6));
    var gateway = gateways.getFirst();
    // The CIDRs of the generated policies distinguish these addresses.
    var servers = RandomPolicyWorld.addresses(v6);
    for (int round = 0; round < 3; round++) {
      var real = random.ints(5, 0, servers.size()).mapToObj(servers::get).toList();
      var api = new RelayedPort(gateways, TCP, 7950, Map.of(real.get(0), 80), false);
      var dns = new RelayedPort(gateways, TCP, 1054, Map.of(real.get(1), 81), true);
      var hosts = new TreeMap<IpAddress, Set<IpAddress>>();
      hosts.put(gateway, Set.copyOf(real.subList(2, 4)));
      hosts.put(gateways.getLast(), Set.of(real.get(4)));
      var substitutions = new PolicyNatAddressMap(List.of(api, dns), hosts);
      for (int step = 0; step < 5; step++) {
        world.mutate();
        table.change(compiler.update(world.inputs(substitutions)));
      }
      var inputs = world.inputs(substitutions);
      assertThat(table.resources())
          .isEqualTo(Set.copyOf(new PolicyCompiler().update(inputs).added()));

      var evaluator = PolicyEvaluator.of(world.snapshot());
      var resolver = PodByAddressResolver.of(inputs);
      for (var attachment : inputs.attachments()) {
        var pod = attachment.addresses().get(v6 ? 1 : 0);
        var client = resolver.end(pod);
        var toApi = new PolicyEvaluatedFlow(client, new End(null, real.get(0)), TCP, 80);
        var toDns =
            new PolicyEvaluatedFlow(
                client, new End(null, real.get(1)), TCP, 81, ExemptionReason.TO_OWN_NODE);
        assertThat(table.allowsTranslated(pod, gateway, TCP, 7950))
            .as("%s", toApi)
            .isEqualTo(evaluator.allows(toApi))
            .isEqualTo(table.allows(pod, gateway, TCP, 7950));
        assertThat(table.allowsTranslated(pod, gateway, TCP, 1054))
            .as("%s", toDns)
            .isEqualTo(evaluator.allows(toDns));
        for (var protocol : Arrays.asList(TCP, TransportProtocol.UDP, null)) {
          for (int port : RandomPolicyWorld.PORTS) {
            hosts.forEach((at, addresses) ->
                assertThat(table.allowsTranslated(pod, at, protocol, port))
                    .as("%s to %s on %d/%s", pod, addresses, port, protocol)
                    .isEqualTo(
                        addresses.stream()
                            .map(host ->
                                new PolicyEvaluatedFlow(
                                    client, new End(null, host), protocol, port))
                            .allMatch(evaluator::allows)));
            var direct = new PolicyEvaluatedFlow(client, new End(null, gateway), protocol, port);
            assertThat(table.allows(pod, gateway, protocol, port))
                .as("%s", direct)
                .isEqualTo(evaluator.allows(direct));
          }
        }
      }
    }
  }
}
