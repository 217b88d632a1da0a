// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.node.status.PolicyEnforcementState.Mode;
import io.selvedge.replication.policy.TrustedPolicies;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the check that precedes the first conflist of a node. */
class PolicyWiringTest {
  private final NodeStatusRegistry status = new NodeStatusRegistry();

  @Test
  void podsCannotStartUntilThePortsAreClosed() {
    publish(Mode.FAILED);
    assertThatIOException()
        .isThrownBy(() -> PolicyWiring.awaitDecision(status))
        .withMessageContaining("pods cannot start");

    publish(Mode.CLOSED);
    assertThatCode(() -> PolicyWiring.awaitDecision(status)).doesNotThrowAnyException();
  }

  private void publish(Mode mode) {
    status.publish(
        new PolicyEnforcementState(
            mode, TrustedPolicies.NONE, List.of(), Set.of(), Map.of(), 0, 0));
  }
}
