// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

/** The result of tracing a packet through the simulated fabric: delivered, dropped or leaked. */
public sealed interface PacketVerdict {
  /**
   * The packet reaches its destination.
   *
   * @param direct whether the packet arrived without passing through a relay
   */
  record Delivered(boolean direct) implements PacketVerdict {}

  /** The packet is dropped at the given node. */
  record Dropped(int node, String reason) implements PacketVerdict {}

  /** The packet leaves a node unencrypted, outside any tunnel. This must never happen. */
  record Leaked(int node) implements PacketVerdict {}
}
