// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.plan.KernelIpResource;

/** The kinds of probes that a connector sends to the control addresses of remote connectors. */
public enum RemoteClusterProbeKind {
  /** Probes a tunnel on which pod traffic depends. */
  FAST(200, 1_300, 0),
  /** Probes a tunnel between the host and a member that share no Community. */
  SLOW(1_000, 4_500, 0),
  /** Probes the path to another member through a connector of the host. */
  RELAYED(200, 1_300, KernelIpResource.PROBE_TOS);

  /** The shortest timeout of one probe. */
  public static final int TIMEOUT_MILLIS = 1_000;

  private final int periodMillis;
  private final int failureMillis;
  private final int tos;

  RemoteClusterProbeKind(int periodMillis, int failureMillis, int tos) {
    this.periodMillis = periodMillis;
    this.failureMillis = failureMillis;
    this.tos = tos;
  }

  /** Returns the interval between two probes of an address. */
  public int periodMillis() {
    return periodMillis;
  }

  /** Returns the time without a reply after which a path whose probes time out has failed. */
  public int failureMillis() {
    return failureMillis;
  }

  /** Returns the IP TOS value of the probes, which selects their route. */
  public int tos() {
    return tos;
  }
}
