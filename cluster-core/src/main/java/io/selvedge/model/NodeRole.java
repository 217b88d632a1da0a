// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The role of a node in the fabric. A connector also has the role {@code CLOUD} or {@code AGENT}.
 */
public enum NodeRole {
  CLOUD,
  CONNECTOR,
  EDGE,

  /** A cloud agent: its pods belong to the cloud network, but it does not host the authority. */
  AGENT,
  /**
   * An edge that is trusted to relay the traffic of its Communities when no connector is available.
   */
  RELAY,
  /** A connector that nodes use only if they have no other. */
  DRAINING,

  /** An edge that was enrolled in advance. It is no fault if it is switched off. */
  SPARE;

  @Override
  public String toString() {
    return EnumNames.lower(this);
  }
}
