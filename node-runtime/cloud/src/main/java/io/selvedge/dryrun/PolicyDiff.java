// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.dryrun.DryRunResult.ChangeKind;
import java.util.List;

/**
 * The predicted effect of a change on the connections that network policies allow.
 *
 * @param notes the reasons why the real effect may differ, such as pods without enforcement
 * @param complete false if the change affects too many groups of pods to compare them all
 */
public record PolicyDiff(List<ConnectionChange> changes, List<String> notes, boolean complete) {
  public static final PolicyDiff NONE = new PolicyDiff(List.of(), List.of(), true);

  public PolicyDiff {
    changes = List.copyOf(changes);
    notes = List.copyOf(notes);
  }

  /**
   * The connections from each of the clients to each of the servers that become allowed ({@link
   * ChangeKind#ADD}) or blocked ({@link ChangeKind#REMOVE}). Each client or server is the
   * description of a group of pods or addresses.
   */
  public record ConnectionChange(
      ChangeKind action, List<String> clients, List<String> servers, String ports, String reason) {
    public ConnectionChange {
      clients = List.copyOf(clients);
      servers = List.copyOf(servers);
    }
  }
}
