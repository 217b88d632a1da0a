// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

/**
 * Decides whether the traffic to one peer uses the direct tunnel or the relay. Not thread-safe;
 * times are milliseconds of a monotonic clock.
 *
 * <p>Traffic moves to a direct tunnel only after probes have confirmed it. A reply confirms a
 * tunnel for less time than passes between two probes, so {@link State#RETAINED} is a normal state.
 * The hold-down time continues in every state, and therefore also applies to a replacement tunnel.
 */
final class DirectOrRelayStateMachine {
  /** The number of probe replies that confirm a direct tunnel. */
  static final int REQUIRED_REPLIES = 2;

  /**
   * The number of probe replies needed to use a direct tunnel again soon after it has failed,
   * during the hold-down time.
   */
  static final int REQUIRED_REPLIES_IN_HOLD_DOWN = 10;

  /**
   * The time after a failure of the direct path during which more probe replies are needed to use
   * the path again.
   */
  static final long HOLD_DOWN_MILLIS = 60_000;

  /** The state of the path to a peer, which determines the direct routes to install. */
  enum State {
    /** No direct tunnel is established. No direct routes are installed. */
    NO_TUNNEL,
    /** The tunnel is established but not confirmed. No direct routes are installed. */
    PROBING,
    /** Like {@link #PROBING}, but the path failed recently and needs more replies. */
    HOLD_DOWN,
    /** The planned tunnel is confirmed. All direct routes are installed. */
    DIRECT,
    /**
     * Probes have neither confirmed the direct path nor shown it to be down. Direct routes that are
     * already installed remain, and no new routes are added.
     */
    RETAINED,
    /**
     * The two ends have different plans and no relay is available. Direct routes are installed only
     * for the traffic that the existing tunnel covers.
     */
    PARTIAL;

    /** Returns whether traffic may use the direct tunnel in this state. */
    boolean isDirect() {
      return this == DIRECT || this == RETAINED || this == PARTIAL;
    }
  }

  /**
   * The observations about one peer that drive a transition.
   *
   * @param tunnelUp whether an IKE SA with a CHILD_SA is established with the peer
   * @param routed whether the kernel has at least one direct route to the peer
   * @param unresponsive whether the peer misses probes while a connector replies
   * @param replies the probe replies through the current IKE SA; 0 if the last is not recent
   * @param plannedSaActive whether both ends send through the IKE SA of the current plan
   * @param relayUp whether a connector is available as a relay
   */
  record Inputs(
      boolean tunnelUp,
      boolean routed,
      boolean unresponsive,
      long replies,
      boolean plannedSaActive,
      boolean relayUp) {}

  private State state = State.NO_TUNNEL;
  private long holdDownUntil = Long.MIN_VALUE;

  /** Makes one transition and returns the new state. */
  State step(Inputs inputs, long now) {
    // The kernel's routes take precedence: they survive a restart, and a route change can fail.
    if (state.isDirect() != inputs.routed()) {
      state = inputs.routed() ? State.RETAINED : State.PROBING;
    }
    boolean holdDown = now < holdDownUntil;
    boolean confirmed =
        inputs.replies() >= (holdDown ? REQUIRED_REPLIES_IN_HOLD_DOWN : REQUIRED_REPLIES);
    if (!inputs.tunnelUp()) {
      state = State.NO_TUNNEL;
    } else if (state.isDirect() && inputs.unresponsive()) {
      holdDownUntil = now + HOLD_DOWN_MILLIS;
      state = State.HOLD_DOWN;
    } else if (confirmed && inputs.plannedSaActive()) {
      state = State.DIRECT;
    } else if (confirmed && !inputs.relayUp()) {
      state = State.PARTIAL;
    } else if (state.isDirect()) {
      state = State.RETAINED;
    } else {
      state = holdDown ? State.HOLD_DOWN : State.PROBING;
    }
    return state;
  }
}
