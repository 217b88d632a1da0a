// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.EnumNames;
import io.selvedge.model.NetworkPolicy.Direction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The decision of the network policies at one end of a connection.
 *
 * @param fix empty if there is nothing to fix
 * @param tier empty if no policy decides
 * @param policies the deciding policy, or the policies that isolate the pod
 * @param rule the index of the deciding rule, or null
 * @param ageSeconds the time since the policies were published, or null if none were evaluated
 */
public record PolicyCheckResult(
    Outcome state,
    String message,
    String fix,
    String tier,
    List<String> policies,
    @Nullable Long rule,
    @Nullable Long ageSeconds) {
  private static final int MAX_POLICIES = 10;

  /** The effect of the policies on a connection, from the least to the most severe. */
  public enum Outcome {
    ALLOWED,
    UNENFORCED,
    /** Only some ports are allowed. This occurs only if no port was given. */
    PARTIAL,
    UNKNOWN,
    /** The pod's bridge port is closed, so the pod has no connectivity at all. */
    CLOSED,
    DENIED;

    boolean blocks() {
      return this == CLOSED || this == DENIED;
    }

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /** Creates a result for which no policy was evaluated. */
  PolicyCheckResult(Outcome state, String message, String fix) {
    this(state, message, fix, "", List.of(), null, null);
  }

  /** Returns a result that reports this decision only as the expected decision. */
  PolicyCheckResult asExpected(Outcome actual, String reason, String otherFix) {
    return new PolicyCheckResult(
        actual,
        ageSeconds == null
            ? reason
            : "%s; by the policies, the result would be '%s': %s".formatted(reason, state, message),
        otherFix,
        tier,
        policies,
        rule,
        ageSeconds);
  }

  /** Appends a note to the message, unless the note is empty. */
  PolicyCheckResult withNote(String note) {
    return note.isEmpty() ? this : withMessage(message + "; " + note);
  }

  PolicyCheckResult withMessage(String other) {
    return new PolicyCheckResult(state, other, fix, tier, policies, rule, ageSeconds);
  }

  /** Returns this decision as that of one end of a connection. */
  ConnectivityExplanationReply.ConnectionEndDecision at(Direction direction, String node) {
    return new ConnectivityExplanationReply.ConnectionEndDecision(
        direction,
        node,
        state,
        message,
        fix,
        tier,
        policies.stream().limit(MAX_POLICIES).toList(),
        rule,
        ageSeconds);
  }
}
