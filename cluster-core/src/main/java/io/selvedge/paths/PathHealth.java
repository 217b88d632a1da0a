// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

/**
 * The health of the path to a peer, as determined by probes that follow the same route as pod
 * traffic.
 */
public enum PathHealth {
  /** No traffic passes: all probes were lost for longer than a stall. */
  DOWN,

  /**
   * The health is unknown because there are no recent probe results or no probe has been answered
   * yet.
   */
  UNKNOWN,

  /** Only some traffic passes. */
  DEGRADED,

  /** Probes that follow the same route as pod traffic are answered. */
  HEALTHY
}
