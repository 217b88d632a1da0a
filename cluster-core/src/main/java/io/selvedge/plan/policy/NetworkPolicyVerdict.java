// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Rule;
import java.util.List;

/** The verdict of the network policies for one direction of a connection, with its reason. */
public sealed interface NetworkPolicyVerdict {
  boolean allowed();

  /** No policy decides, so the connection is allowed. */
  record NoPolicy() implements NetworkPolicyVerdict {
    @Override
    public boolean allowed() {
      return true;
    }
  }

  /** The connection is allowed because of the relation between its ends. */
  record Exempt(PolicyEvaluatedFlow.ExemptionReason relation) implements NetworkPolicyVerdict {
    @Override
    public boolean allowed() {
      return true;
    }
  }

  /**
   * A rule decides.
   *
   * @param index the zero-based position of the rule among the policy's rules for the direction
   * @param assumed whether the rule denies only because labels or ports are unknown, or because it
   *     has an unsupported peer
   */
  record ByRule(boolean allowed, NetworkPolicy policy, int index, Rule rule, boolean assumed)
      implements NetworkPolicyVerdict {}

  /**
   * NetworkPolicies isolate the pod, and none of their rules allows the connection.
   *
   * @param assumed whether the connection might be allowed if all labels and ports were known
   */
  record Isolated(List<NetworkPolicy> policies, boolean assumed) implements NetworkPolicyVerdict {
    public Isolated {
      policies = List.copyOf(policies);
    }

    @Override
    public boolean allowed() {
      return false;
    }
  }
}
