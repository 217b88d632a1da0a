// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.ChainRule;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.PodChainBinding;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the in-memory table rejects the changes that the kernel would reject. */
class MemoryPolicyTableTest {
  private static final IpAddress POD = IpAddress.parse("10.244.1.2");
  private static final Chain DROP = chain("drop", new Verdict.Drop(Direction.INGRESS));

  @Test
  void inconsistentChangeIsRejectedAndChangesNothing() throws IOException {
    var table = new MemoryPolicyTable();
    var initial = List.<CompiledPolicyPart>of(DROP, new PodChainBinding(POD, Hook.INGRESS, "drop"));
    table.sync("cni0", List.of(), initial);

    for (var change :
        List.of(
            new CompiledPolicyDelta(List.of(DROP), List.of()),
            new CompiledPolicyDelta(
                List.of(new AllowedBridgePort("veth0", POD, Bytes.EMPTY)), List.of()),
            adding(DROP),
            adding(chain("drop", new Verdict.Accept())),
            adding(chain("other", new Verdict.Jump("missing"))),
            adding(chain("loop", new Verdict.Goto("loop"))),
            adding(new AddressElement("unused", POD)))) {
      assertThatThrownBy(() -> table.change(change), "%s", change).isInstanceOf(IOException.class);
      assertThat(table.resources()).containsExactlyInAnyOrderElementsOf(initial);
    }
  }

  private static CompiledPolicyDelta adding(CompiledPolicyPart resource) {
    return new CompiledPolicyDelta(List.of(), List.of(resource));
  }

  private static Chain chain(String name, Verdict verdict) {
    return new Chain(name, List.of(new ChainRule(List.of(), verdict)));
  }
}
