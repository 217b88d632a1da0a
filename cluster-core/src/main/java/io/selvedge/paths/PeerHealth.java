// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Problem;
import org.jspecify.annotations.Nullable;

/**
 * The health of pod traffic to a peer and back.
 *
 * @param lastReplyAt the time of the last probe reply, in milliseconds on a monotonic clock, or
 *     {@link HealthProbeHistory.ProbeSummary#NEVER} if there has been none
 * @param fault the reason why traffic is impaired; null if there is no problem or the reason is not
 *     known
 */
public record PeerHealth(
    String peer, PathHealth health, long lastReplyAt, @Nullable Fault fault, PathQuality quality) {

  /** Returns whether the peer is a spare that does not respond, which is no fault. */
  public boolean isIdleSpare() {
    return Fault.IDLE_SPARE.equals(fault);
  }

  /**
   * The first problem on the path that stops packets to a peer.
   *
   * @param problem the cause; its code is empty unless the cause is that fault of a component
   * @param own whether the problem is certainly on this host; false if an offline or misbehaving
   *     peer could produce the same evidence
   */
  public record Fault(FailureStage step, Problem problem, boolean own) {
    /** The fault reported for a missing tunnel until the diagnosis has found the cause. */
    public static final Fault DIAGNOSING =
        new Fault(FailureStage.TUNNEL, Problem.symptom("no tunnel is established yet"));

    /** The explanation for a spare that does not respond. */
    public static final Fault IDLE_SPARE =
        new Fault(
            FailureStage.TUNNEL,
            Problem.warning("the peer is a spare, and is switched off or unreachable"));

    /** Creates a fault that is attributed to this host if its step is on this host. */
    public Fault(FailureStage step, Problem problem) {
      this(step, problem, step.isOnThisHost());
    }

    public Fault(FailureStage step, String message, String fix) {
      this(step, Problem.error(message, fix));
    }

    /** Returns the message with the fix. */
    public String text() {
      return problem.toString();
    }
  }

  /**
   * The stages at which packets to a peer can be stopped, in the order in which a packet passes
   * them.
   */
  public enum FailureStage {
    /** A component of this node has failed. */
    NODE,

    /** The local kernel does not forward the packets, or routes them to the wrong place. */
    ROUTE,

    /** A firewall chain on this host drops the packets. */
    FIREWALL,

    /** No tunnel to the peer is established. */
    TUNNEL,

    /**
     * Packets leave through the tunnel but no reply arrives, so the problem is in the underlay
     * network or on the peer's host.
     */
    REMOTE,

    /** Small packets pass, but full-size packets are lost. */
    MTU,

    /** Packets are not lost, but they use the relay although a direct path is planned. */
    RELAYED;

    public boolean isOnThisHost() {
      return this == NODE || this == ROUTE || this == FIREWALL;
    }
  }
}
