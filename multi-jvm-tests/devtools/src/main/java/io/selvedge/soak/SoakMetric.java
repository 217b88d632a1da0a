// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

/** The quantities that a soak measures. The report has one plot for each. */
enum SoakMetric {
  AVAILABILITY("Probes answered (%)"),
  LOAD("Load average of the host"),
  AGENT_MEMORY("Node agent: resident memory (MiB)"),
  DAEMON_MEMORY("IKE daemons: resident memory (MiB)"),
  AGENT_THREADS("Node agent: threads"),
  DAEMON_THREADS("IKE daemons: threads"),
  AGENT_FILES("Node agent: file descriptors"),
  DAEMON_FILES("IKE daemons: file descriptors"),
  NFTABLES("Kernel: lines of the nftables ruleset"),
  ROUTES("Kernel: devices, routes and routing rules"),
  SAS("IKE SAs and CHILD_SAs"),
  DISK("Disk use (MiB)");

  final String title;

  SoakMetric(String title) {
    this.title = title;
  }
}
