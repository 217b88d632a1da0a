// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.plan.policy.PodBridgeAttachment;
import io.selvedge.replication.policy.TrustedPolicies;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of network policy enforcement on a node.
 *
 * @param policies the policies and pods that the node knows, also if it does not enforce them
 * @param attachments the identified pods on the node's bridge, open or closed
 * @param closedPorts the bridge ports that pass no packets yet, including unidentified ports
 * @param runtimeLabels the labels that the container runtime reports for pods that the authority
 *     does not list, by {@code namespace/name}
 * @param isolatedPods the number of local pods that a policy selects
 * @param errors the number of failed attempts to apply the policies
 */
public record PolicyEnforcementState(
    Mode mode,
    TrustedPolicies policies,
    List<PodBridgeAttachment> attachments,
    Set<String> closedPorts,
    Map<String, Map<String, String>> runtimeLabels,
    int isolatedPods,
    long errors) {
  public static final PolicyEnforcementState INITIAL =
      new PolicyEnforcementState(
          Mode.WAITING, TrustedPolicies.NONE, List.of(), Set.of(), Map.of(), 0, 0);

  public PolicyEnforcementState {
    attachments = List.copyOf(attachments);
    closedPorts = Set.copyOf(closedPorts);
    runtimeLabels = Map.copyOf(runtimeLabels);
  }

  /** Whether a node enforces network policies, with the reason. */
  public enum Mode {
    ENFORCING("the node enforces network policies"),
    WAITING("the node is waiting for the network policies or the pod lists from the authority"),
    CLOSED(
        "new pods have no connectivity until the node has received the network policies"
            + " from the authority"),
    FAILED("the node failed to apply the network policies"),
    DISABLED("network policies are disabled in the Fabric"),
    NO_PODS("Selvedge does not attach the pods of this node");

    private final String description;

    Mode(String description) {
      this.description = description;
    }

    public String description() {
      return description;
    }
  }

  /** Returns whether the kernel enforces {@link #policies}. */
  public boolean isEnforcing() {
    return mode == Mode.ENFORCING;
  }

  /** Returns the time at which the authority published the policies, or null if there are none. */
  public @Nullable Instant publishedAt() {
    var snapshot = policies.snapshot();
    return snapshot == null ? null : Instant.ofEpochSecond(snapshot.publishedAt());
  }
}
