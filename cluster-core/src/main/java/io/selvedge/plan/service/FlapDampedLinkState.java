// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

/**
 * The state of the link to a peer after flap damping, as used for Service endpoint selection.
 *
 * @param distance the latency class, as defined in {@link io.selvedge.model.PeerLatencies}
 * @param since the time of the last change of state or distance, in milliseconds on a monotonic
 *     clock
 */
public record FlapDampedLinkState(State state, int distance, long since) {
  /** The default link for a peer with no known problems. */
  public static final FlapDampedLinkState STABLE = new FlapDampedLinkState(State.STABLE, 0, 0);

  /** The damped link states, from best to worst. */
  public enum State {
    STABLE,
    /** The link loses packets or has only just recovered. */
    FLAPPING,
    /** The peer has only just stopped responding, possibly because a path change is in progress. */
    INTERRUPTED,
    DOWN
  }
}
