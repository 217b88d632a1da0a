// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.selvedge.model.EnumNames;

/**
 * The state of a tunnel in the audit log, ordered from worst to best. If the two nodes of a tunnel
 * report different states, the worse state applies.
 */
public enum TunnelHealth {
  @JsonProperty("refused")
  REFUSED,
  @JsonProperty("lost")
  LOST,
  @JsonProperty("planned")
  PLANNED,
  /** The tunnel has a path, but passes no pod traffic. */
  @JsonProperty("down")
  DOWN,
  /** The tunnel has a path, but passes only some pod traffic. */
  @JsonProperty("degraded")
  DEGRADED,
  /** The tunnel has a path, but a node cannot probe it. */
  @JsonProperty("unknown")
  UNKNOWN,
  @JsonProperty("relayed")
  RELAYED,
  @JsonProperty("established")
  ESTABLISHED;

  @Override
  public String toString() {
    return EnumNames.lower(this);
  }
}
