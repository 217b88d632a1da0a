// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.stream.Stream;

/**
 * A failure that tests can inject into a connector, or into any other lab host with a public
 * address.
 */
public enum LabHostFailureMode {
  /** The host's JVM and IKE daemon are killed at the same time. */
  KILLED(""),
  /** The host's JVM and IKE daemon are suspended with SIGSTOP and resumed later. */
  FROZEN(""),
  /** All packets to and from the host are dropped. */
  CUT("ip daddr NODE drop; ip saddr NODE drop"),
  /** All packets to the host are dropped. */
  DEAF("ip daddr NODE drop"),
  /** All packets from the host are dropped. */
  MUTE("ip saddr NODE drop"),
  /** Half of the packets to the host are dropped at random. */
  OVERLOADED("ip daddr NODE numgen random mod 2 0 drop");

  private final String rules;

  LabHostFailureMode(String rules) {
    this.rules = rules;
  }

  /** Starts this outage on a lab node. */
  public void start(Lab lab, String node) {
    switch (this) {
      case KILLED -> signal("-KILL", lab.netns(node).pids());
      case FROZEN -> signal("-STOP", lab.netns(node).pids());
      case CUT, DEAF, MUTE, OVERLOADED ->
          lab.netns(LabTopology.WAN)
              .nft(
                  "table ip outage { chain forward { type filter hook forward priority filter; %s; }; }\n"
                      .formatted(rules.replace("NODE", lab.host(node).address().toString())));
    }
  }

  /** Ends this outage on a lab node. A killed node is started again. */
  public void end(Lab lab, String node) {
    switch (this) {
      case KILLED -> lab.process(node).start();
      case FROZEN -> signal("-CONT", lab.netns(node).pids());
      case CUT, DEAF, MUTE, OVERLOADED ->
          lab.netns(LabTopology.WAN).nft("delete table ip outage\n");
    }
  }

  /**
   * Sends a signal to processes. Errors are ignored, because some of the processes may already have
   * exited.
   */
  private static void signal(String signal, List<Long> processes) {
    ProcessRunner.run(
        Stream.concat(Stream.of("kill", signal), processes.stream().map(String::valueOf)).toList(),
        "");
  }
}
